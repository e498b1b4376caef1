rule: An engine continues an interrupted join by itself.
wanted: {host: worker-0, role: worker}
given:
  engine: {state: pending}
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
settled: false
