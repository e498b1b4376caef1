rule: A worker that was drained by hand does not count towards the limit.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, availability: drain}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
  leaving: []
  waiting: [w1]
limit: 1
may_leave: {w1: true}
