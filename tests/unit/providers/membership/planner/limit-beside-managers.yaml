rule: Managers do not count as workers that stay.
given:
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: m1, name: manager-1, role: manager}
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker}
  leaving: [w0]
  waiting: [w1]
limit: 4
may_leave: {w1: false}
