rule: The last worker leaves once the load balancer knows the managers, and after its traffic and tasks have moved.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
actions:
  - await probes
  - check shutdown w0
  - await others w0
  - stop traffic
  - set availability pause
  - await last requests
  - evacuate w0
  - set availability drain
  - release services w0
  - await drained w0
  - leave
  - remove w0
