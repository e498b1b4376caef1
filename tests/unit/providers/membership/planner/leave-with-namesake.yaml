rule: The entry of a dead machine is removed, but not the living machine of the same name.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: w9}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w9, name: worker-0-aaaaaa, role: worker}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
actions: [await gone w0, release services w0, remove w0]
