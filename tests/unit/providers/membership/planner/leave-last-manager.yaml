rule: The last manager leaves by force, which ends the swarm.
leaves: {host: manager-0-aaaaaa, id: m0}
given:
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
actions: [leave by force]
