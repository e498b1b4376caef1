rule: A new host is in no swarm.
wanted: {host: worker-1, role: worker}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
settled: true
