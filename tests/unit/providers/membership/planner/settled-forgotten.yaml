rule: An engine that waits for a swarm that has forgotten it waits in vain.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: pending, id: w9}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
settled: true
