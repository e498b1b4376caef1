rule: A dead manager blocks the next change if the quorum would depend on the manager that joins or leaves.
quorum: false
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager}
    - {id: m2, name: m-2, role: manager, reachable: false, ready: false}
