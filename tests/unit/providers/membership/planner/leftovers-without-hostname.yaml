rule: A node without a hostname never finished joining, and nobody else removes it.
given:
  wanted_managers: [manager-0-aaaaaa]
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: "", role: worker, ready: false}
    - {id: w1, name: worker-1-aaaaaa, role: worker, ready: false}
leftovers: [w0]
