rule: A host that cannot be reached cannot join.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
refused: "Host 'worker-0-aaaaaa' cannot join: it cannot be reached."
