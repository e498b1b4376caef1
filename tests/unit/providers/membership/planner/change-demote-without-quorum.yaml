rule: A manager does not become a worker when the others would have no quorum.
wanted: {host: manager-0-aaaaaa, role: worker}
given:
  wanted_managers: [manager-1-aaaaaa, manager-2-aaaaaa]
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager}
    - {id: m2, name: manager-2-aaaaaa, role: manager, reachable: false, ready: false}
refused: >-
  Manager 'manager-0-aaaaaa' cannot leave without breaking the quorum. Of the 2 managers that would remain, 1 can be reached and quorum needs 2. Bring
  the others back first.
