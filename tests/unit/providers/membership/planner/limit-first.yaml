rule: A worker starts to leave when no other is leaving.
given:
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker}
  leaving: []
  waiting: [w0]
limit: 1
may_leave: {w0: true}
