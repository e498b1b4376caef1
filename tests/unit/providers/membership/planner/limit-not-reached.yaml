rule: As many workers leave at once as the limit allows, and no more.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, availability: pause}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
    - {id: w4, name: worker-4, role: worker}
  leaving: [w0]
  waiting: [w1]
limit: 2
may_leave: {w1: true}
