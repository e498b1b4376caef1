rule: A worker that is down or takes no tasks cannot take over from another.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker}
    - {id: n0, name: worker-0-new, role: worker}
    - {id: n1, name: worker-1-new, role: worker, ready: false}
    - {id: n2, name: worker-2-new, role: worker, availability: drain}
  leaving: [w0]
  waiting: [w1]
limit: 4
may_leave: {w1: false}
