rule: A worker joins drained and becomes active once the managers list it.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [join, await member, resume traffic, set availability active]
