rule: A drained node that restarted gets no traffic either.
wanted: {host: worker-0-aaaaaa, role: worker, availability: drain}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, availability: drain}
actions: [keep traffic away]
