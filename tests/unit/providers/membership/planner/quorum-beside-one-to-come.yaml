rule: A dead manager does not block the one before it, since its own successor comes later.
quorum: true
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager}
    - {id: m2, name: m-2, role: manager}
    - {id: m4, name: m-4, role: manager, reachable: false, ready: false}
