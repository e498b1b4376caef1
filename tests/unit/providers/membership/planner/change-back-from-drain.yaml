rule: An interrupted leave is undone, including the constraints that kept tasks off the node.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, availability: drain}
actions: [resume traffic, set availability active, release services w0, end restart]
