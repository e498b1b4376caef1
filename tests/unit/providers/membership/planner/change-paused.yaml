rule: A paused node keeps its tasks.
wanted: {host: worker-0-aaaaaa, role: worker, availability: pause}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
actions: [set availability pause]
