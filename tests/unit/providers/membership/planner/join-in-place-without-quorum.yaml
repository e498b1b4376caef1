rule: A dead manager is not removed when the others have no quorum.
wanted: {host: manager-1-aaaaaa, role: manager}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, ready: false, reachable: false}
    - {id: m2, name: manager-2-aaaaaa, role: manager, ready: false, reachable: false}
refused: >-
  Manager 'manager-1-aaaaaa' cannot leave without breaking the quorum. Of the 2 managers that would remain, 1 can be reached and quorum needs 2. Bring
  the others back first.
