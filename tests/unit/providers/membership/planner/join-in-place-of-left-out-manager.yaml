rule: A manager that a recovery left out of the raft counts in no quorum, and is removed without a demotion, which the engine would refuse.
wanted: {host: manager-1-aaaaaa, role: manager}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, ready: false, reachable: false, manager_address: ""}
    - {id: m2, name: manager-2-aaaaaa, role: manager, ready: false, reachable: false, manager_address: ""}
actions:
  - await gone m1
  - release services m1
  - remove m1
  - join
  - await member
  - await quorum
  - promote
  - await quorum
  - resume traffic
  - set availability active
