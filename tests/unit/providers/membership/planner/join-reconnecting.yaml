rule: A member whose engine has restarted, and that the managers still hear from, stays a member.
wanted: {host: worker-0-aaaaaa, role: worker, labels: {storage: "true"}}
given:
  engine: {state: pending, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker}
actions: [label, resume traffic]
