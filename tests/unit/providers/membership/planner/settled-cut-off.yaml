rule: A host that the managers do not hear from may be cut off for a moment.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker, ready: false}
settled: false
