rule: A manager waits until it is clear whether another one has died.
wanted: {host: manager-0, role: manager}
given:
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: m1, name: manager-1, role: manager, reachable: false}
settled: false
