rule: A host whose join ended in an error joins again after its old entry is removed.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: error, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
actions:
  - leave by force
  - await gone w0
  - release services w0
  - remove w0
  - join
  - await member
  - resume traffic
  - set availability active
