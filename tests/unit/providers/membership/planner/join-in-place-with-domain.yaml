rule: The entry of a dead machine is removed even if its host is wanted by a name with a domain.
wanted: {host: w1.example.org, role: worker}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: m0, role: manager, leader: true}
    - {id: w1, name: w1, role: worker, ready: false}
actions: [await gone w1, release services w1, remove w1, join, await member, resume traffic, set availability active]
