rule: A worker waits when the limit is reached, whether or not the leaving workers are paused already.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, availability: pause}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
    - {id: w4, name: worker-4, role: worker}
    - {id: w5, name: worker-5, role: worker}
  leaving: [w0, w1]
  waiting: [w2]
limit: 2
may_leave: {w2: false}
