rule: A manager that has just joined must be reachable, even if the others have a majority.
quorum: false
given:
  nodes:
    - {id: m0, name: m-0, role: manager, leader: true}
    - {id: m1, name: m-1, role: manager}
    - {id: m2, name: m-2, role: manager}
    - {id: m3, name: m-3, role: manager}
    - {id: m4, name: m-4, role: manager, reachable: false}
