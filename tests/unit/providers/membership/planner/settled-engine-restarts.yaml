rule: An engine that has restarted returns to its swarm soon, although the managers list it as down.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: pending, id: w0}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker, ready: false}
settled: false
