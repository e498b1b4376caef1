rule: The earlier generation of a manager stays while it is alive, reachable or still wanted.
wanted: {host: manager-0-bbbbbb, role: manager}
given:
  wanted_managers: [manager-0-bbbbbb, manager-3-bbbbbb, manager-4-aaaaaa]
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m2, name: manager-0-cccccc, role: manager, ready: false}
    - {id: m3, name: manager-3-aaaaaa, role: manager, reachable: false}
    - {id: m4, name: manager-4-aaaaaa, role: manager, ready: false, reachable: false}
    - {id: w0, name: manager-3-cccccc, role: worker, ready: false}
actions: [join, await member, await quorum, promote, await quorum, resume traffic, set availability active]
