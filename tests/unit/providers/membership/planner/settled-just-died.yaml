rule: The managers notice only after a while that a machine has died.
wanted: {host: worker-0, role: worker}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
settled: false
