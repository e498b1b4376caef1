rule: A dead worker that an interrupted 'up' joined is removed, but not a known one, which may restart or leaves by itself, nor one that others have added.
given:
  wanted_managers: [manager-0]
  known_hosts: [worker-0-aaaaaa, worker-0-bbbbbb]
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: w1, name: worker-0-aaaaaa, role: worker, ready: false}
    - {id: w2, name: worker-0-bbbbbb, role: worker, ready: false}
    - {id: w3, name: worker-0-cccccc, role: worker, ready: false}
    - {id: w4, name: worker-0-dddddd, role: worker}
    - {id: w9, name: theirs, role: worker, ready: false}
leftovers: [w3]
