rule: A manager that a recovery left out of the raft does not block the others; its host joins again.
quorum: true
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager, reachable: false, ready: false, manager_address: ""}
