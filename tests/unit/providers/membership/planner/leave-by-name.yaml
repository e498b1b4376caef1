rule: A node that joined again with another id is found by its host's name.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: active, id: w9}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w9, name: worker-0-aaaaaa, role: worker, ready: false}
actions: [leave by force, await gone w9, release services w9, remove w9]
