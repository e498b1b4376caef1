rule: The managers remove a dead worker.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
actions: [await gone w0, release services w0, remove w0]
