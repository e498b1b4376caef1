rule: A manager that is ready but not in the raft yet blocks the next change.
quorum: false
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager, reachable: false, manager_address: ""}
