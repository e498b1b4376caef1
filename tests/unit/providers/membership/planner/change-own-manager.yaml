rule: A manager of our swarm is a member like any other.
wanted: {host: manager-0-aaaaaa, role: manager}
given:
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [resume traffic]
