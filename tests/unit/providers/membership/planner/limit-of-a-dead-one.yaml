rule: A worker that is dead or no longer listed is removed without waiting.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker, ready: false}
    - {id: w3, name: worker-3, role: worker}
  leaving: [w0]
  waiting: [w1, w2]
limit: 1
may_leave: {w1: true, w2: true}
