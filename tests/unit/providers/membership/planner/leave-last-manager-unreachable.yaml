rule: "There is nothing to do for a last manager that cannot be reached: the swarm is gone with it."
leaves: {host: manager-0-aaaaaa, id: m0}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: []
