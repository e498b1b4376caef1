rule: "A host that the managers do not hear from cannot be drained, but its engine would run on: it leaves by force."
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
actions: [leave by force, await gone w0, release services w0, remove w0]
