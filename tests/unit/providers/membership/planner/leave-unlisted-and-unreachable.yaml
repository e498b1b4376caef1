rule: There is nothing to do for a host that is neither listed nor reachable.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: []
