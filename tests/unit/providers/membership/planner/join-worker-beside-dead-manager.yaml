rule: A worker that joins removes no manager.
wanted: {host: worker-0-bbbbbb, role: worker}
given:
  wanted_managers: [manager-0-bbbbbb]
  engine: {state: inactive}
  nodes:
    - {id: m1, name: manager-1-aaaaaa, role: manager, leader: true}
    - {id: m0, name: manager-0-aaaaaa, role: manager, ready: false, reachable: false}
actions: [join, await member, resume traffic, set availability active]
