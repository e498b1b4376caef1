rule: A manager is demoted, with a quorum before and after, and then leaves like a worker.
leaves: {host: manager-2-aaaaaa, id: m2}
given:
  engine: {state: active, id: m2, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager}
    - {id: m2, name: manager-2-aaaaaa, role: manager}
actions:
  - check shutdown m2
  - await others m2
  - stop traffic
  - set availability pause
  - await last requests
  - evacuate m2
  - set availability drain
  - release services m2
  - await drained m2
  - await quorum
  - demote m2
  - await quorum
  - leave
  - remove m2
