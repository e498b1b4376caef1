rule: A dead manager that is nobody's earlier generation may only be restarting, and stays if the quorum allows it.
wanted: {host: manager, role: manager}
given:
  wanted_managers: [manager]
  engine: {state: inactive}
  nodes:
    - {id: m1, name: manager-1, role: manager, leader: true}
    - {id: m2, name: manager-2, role: manager}
    - {id: m3, name: manager-3, role: manager}
    - {id: m4, name: manager-4, role: manager}
    - {id: m5, name: manager-abcdefg, role: manager, ready: false, reachable: false}
actions: [join, await member, await quorum, promote, await quorum, resume traffic, set availability active]
