rule: A node in the wanted state only resumes its traffic, which an interrupted leave may have stopped.
wanted: {host: worker-0-aaaaaa, role: worker, labels: {a: b}}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, labels: {a: b}}
actions: [resume traffic]
