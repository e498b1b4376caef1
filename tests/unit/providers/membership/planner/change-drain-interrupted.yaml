rule: A drain that was interrupted while it moved tasks starts again.
wanted: {host: worker-0-aaaaaa, role: worker, availability: drain}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, availability: pause}
actions:
  - check data w0
  - check shutdown w0
  - await others w0
  - stop traffic
  - set availability pause
  - await last requests
  - evacuate w0
  - set availability drain
  - release services w0
  - await drained w0
  - keep traffic away
