rule: Half of the workers leave at once when the limit allows it.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
  leaving: [w3]
  waiting: [w2]
limit: 4
may_leave: {w2: true}
