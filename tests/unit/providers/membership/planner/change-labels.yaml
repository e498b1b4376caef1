rule: Labels that differ are written, and nothing else.
wanted: {host: worker-0-aaaaaa, role: worker, labels: {a: c}}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, labels: {a: b}}
actions: [label, resume traffic]
