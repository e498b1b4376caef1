rule: A dead manager whose next generation is wanted is removed before a manager joins, since it counts in every quorum.
wanted: {host: manager-0-bbbbbb, role: manager}
given:
  wanted_managers: [manager-0-bbbbbb, manager-1-bbbbbb, manager-2-bbbbbb]
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager}
    - {id: m2, name: manager-2-aaaaaa, role: manager, ready: false, reachable: false}
actions:
  - await gone m2
  - demote m2
  - release services m2
  - remove m2
  - join
  - await member
  - await quorum
  - promote
  - await quorum
  - resume traffic
  - set availability active
