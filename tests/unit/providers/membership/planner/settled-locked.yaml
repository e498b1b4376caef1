rule: A locked engine waits for its key.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: locked}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker, ready: false}
settled: true
