rule: Hosts that a failed update was to replace are still members, and may have got data since.
given:
  hosts: [manager-0-bbbbbb, worker-0-bbbbbb, worker-1-aaaaaa]
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-0-bbbbbb, role: manager}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
    - {id: w1, name: worker-1-aaaaaa, role: worker}
    - {id: w2, name: worker-0-cccccc, role: worker, ready: false}
    - {id: x0, name: theirs, role: worker}
replaced: [m0, w0]
