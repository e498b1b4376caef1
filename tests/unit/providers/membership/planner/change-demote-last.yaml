rule: The last manager never becomes a worker.
wanted: {host: manager-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: m0, cluster: ours}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
refused: "Manager 'manager-0-aaaaaa' cannot become a worker, because it is the last manager."
