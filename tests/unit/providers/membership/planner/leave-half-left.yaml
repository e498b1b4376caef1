rule: A host that left already only needs its entry removed.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: inactive, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
actions: [await gone w0, release services w0, remove w0]
