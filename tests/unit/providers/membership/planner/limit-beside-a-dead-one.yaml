rule: The removal of a dead worker does not count towards the limit.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, ready: false}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
  leaving: [w0]
  waiting: [w1]
limit: 1
may_leave: {w1: true}
