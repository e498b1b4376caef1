rule: A host that does not answer over SSH is emptied and removed by the managers alone.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
    - {id: w1, name: worker-1-aaaaaa, role: worker}
actions:
  - check shutdown w0
  - await others w0
  - set availability pause
  - evacuate w0
  - set availability drain
  - release services w0
  - await drained w0
  - remove w0
