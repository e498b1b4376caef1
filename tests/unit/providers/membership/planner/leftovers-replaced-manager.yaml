rule: A dead manager counts in the quorum until it is removed, so it goes once another generation of it is wanted.
given:
  wanted_managers: [manager-0-aaaaaa, manager-1-aaaaaa]
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, ready: false, reachable: false}
    - {id: m2, name: manager-1-bbbbbb, role: manager, ready: false, reachable: false}
    - {id: m3, name: manager-0-bbbbbb, role: manager}
leftovers: [m2]
