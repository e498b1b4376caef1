rule: There is a quorum for a change when a leader is elected and every manager is reachable.
quorum: true
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager}
    - {id: w0, name: w-0, role: worker, ready: false}
