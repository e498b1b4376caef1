rule: A leave that was interrupted continues before another worker starts to leave.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, availability: pause}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
  leaving: []
  waiting: [w0, w1]
limit: 1
may_leave: {w0: true, w1: false}
