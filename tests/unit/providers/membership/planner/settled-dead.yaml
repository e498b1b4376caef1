rule: Nobody hears from a dead machine.
wanted: {host: worker-0, role: worker}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker, ready: false}
settled: true
