rule: A wanted manager leaves only if the whole swarm ends, so a dead one does not keep it.
leaves: {host: manager-2-aaaaaa, id: m2}
given:
  wanted_managers: [manager-0-aaaaaa, manager-1-aaaaaa, manager-2-aaaaaa]
  engine: {state: active, id: m2, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, reachable: false, ready: false}
    - {id: m2, name: manager-2-aaaaaa, role: manager}
actions:
  - await gone m1
  - demote m1
  - release services m1
  - remove m1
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
