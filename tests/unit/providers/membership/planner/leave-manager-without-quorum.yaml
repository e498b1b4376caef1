rule: A living manager does not leave when the others would have no quorum, and wait for one that is still wanted.
leaves: {host: manager-2-aaaaaa, id: m2}
given:
  wanted_managers: [manager-0-aaaaaa, manager-1-aaaaaa]
  engine: {state: active, id: m2, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, reachable: false, ready: false}
    - {id: m1, name: manager-1-aaaaaa, role: manager, leader: true}
    - {id: m2, name: manager-2-aaaaaa, role: manager}
refused: >-
  Manager 'manager-2-aaaaaa' cannot leave without breaking the quorum. Of the 2 managers that would remain, 1 can be reached and quorum needs 2. Bring
  the others back first.
