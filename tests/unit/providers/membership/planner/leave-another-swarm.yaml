rule: A host that is now in another swarm stays there.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: x1, managers: ["x9:2377"]}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: []
