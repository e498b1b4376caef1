rule: The last worker leaves alone when no workers are wanted.
given:
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w0, name: worker-0, role: worker}
  leaving: []
  waiting: [w0]
limit: 4
may_leave: {w0: true}
