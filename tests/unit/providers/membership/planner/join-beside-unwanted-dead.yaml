rule: A dead manager that nobody wants is removed before another joins, if the quorum would depend on the new one.
wanted: {host: manager-1, role: manager}
given:
  wanted_managers: [manager-0, manager-1]
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: m8, name: other-8, role: manager}
    - {id: m9, name: other-9, role: manager, ready: false, reachable: false}
actions:
  - await gone m9
  - demote m9
  - release services m9
  - remove m9
  - join
  - await member
  - await quorum
  - promote
  - await quorum
  - resume traffic
  - set availability active
