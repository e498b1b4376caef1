rule: An interrupted join ends before a new one starts.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: pending}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [leave by force, join, await member, resume traffic, set availability active]
