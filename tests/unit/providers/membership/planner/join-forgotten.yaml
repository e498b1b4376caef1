rule: A host that our swarm has forgotten leaves by force and joins again.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: w9, managers: ["m0:2377"]}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [leave by force, join, await member, resume traffic, set availability active]
