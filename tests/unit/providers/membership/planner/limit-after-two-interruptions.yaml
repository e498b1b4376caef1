rule: Interrupted leaves continue at once, whatever the limit is now.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker, availability: drain}
    - {id: w1, name: worker-1, role: worker, availability: pause}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
  leaving: [w0]
  waiting: [w1, w2]
limit: 1
may_leave: {w1: true, w2: false}
