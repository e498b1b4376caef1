rule: A manager becomes a worker while there is quorum.
wanted: {host: node-1-aaaaaa, role: worker}
given:
  engine: {state: active, id: n1, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: n1, name: node-1-aaaaaa, role: manager}
actions: [await quorum, demote n1, await quorum, resume traffic]
