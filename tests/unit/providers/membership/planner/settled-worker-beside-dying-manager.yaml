rule: A worker does not wait for a manager that may have died.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
    - {id: m1, name: manager-1, role: manager, reachable: false}
settled: true
