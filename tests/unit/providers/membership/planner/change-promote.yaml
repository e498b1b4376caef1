rule: A worker becomes a manager while there is a quorum, and the next change waits for it.
wanted: {host: node-1-aaaaaa, role: manager}
given:
  engine: {state: active, id: n1}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: n1, name: node-1-aaaaaa, role: worker}
actions: [await quorum, promote, await quorum, resume traffic]
