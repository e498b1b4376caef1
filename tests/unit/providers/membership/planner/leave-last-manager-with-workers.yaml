rule: The last manager does not leave while other nodes are ready.
leaves: {host: manager-0-aaaaaa, id: m0}
given:
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w1, name: worker-1-aaaaaa, role: worker}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
    - {id: w2, name: worker-2-aaaaaa, role: worker, ready: false}
refused: >-
  Manager 'manager-0-aaaaaa' cannot leave, because it is the last manager and worker-0-aaaaaa, worker-1-aaaaaa would be left
  without one. Remove those nodes first.
