rule: A dead manager that is not wanted is removed before another becomes a worker, if the quorum would depend on it.
wanted: {host: node-2, role: worker}
given:
  wanted_managers: [node-0]
  engine: {state: active, id: n2, cluster: ours}
  nodes:
    - {id: n0, name: node-0, role: manager, leader: true}
    - {id: n1, name: node-1, role: manager, reachable: false, ready: false}
    - {id: n2, name: node-2, role: manager}
actions: [await gone n1, demote n1, release services n1, remove n1, await quorum, demote n2, await quorum, resume traffic]
