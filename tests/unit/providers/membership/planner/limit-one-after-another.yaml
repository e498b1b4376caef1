rule: With a limit of one, a worker waits while another is leaving.
given:
  nodes:
    - {id: w0, name: worker-0, role: worker}
    - {id: w1, name: worker-1, role: worker}
    - {id: w2, name: worker-2, role: worker}
    - {id: w3, name: worker-3, role: worker}
  leaving: [w0]
  waiting: [w1]
limit: 1
may_leave: {w1: false}
