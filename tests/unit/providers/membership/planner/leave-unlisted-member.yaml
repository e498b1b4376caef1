rule: A host that is no longer listed but still believes that it is a member leaves by force.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: w0, managers: ["m0:2377"]}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [leave by force]
