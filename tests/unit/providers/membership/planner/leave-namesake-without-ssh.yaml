rule: A host that does not answer over SSH is not taken for a living machine that has only the same name.
leaves: {host: worker-0, id: forgotten}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w9, name: worker-0, role: worker}
actions: [await gone w9, release services w9, remove w9]
