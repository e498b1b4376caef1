rule: The plan waits for a member that the managers do not hear from.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: w0}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
actions: [await member, resume traffic]
