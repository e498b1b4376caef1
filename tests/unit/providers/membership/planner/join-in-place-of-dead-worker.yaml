rule: The entry of a dead machine is removed before a new machine of the same name joins.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w0, name: worker-0-aaaaaa, role: worker, ready: false}
    - {id: w1, name: worker-1-aaaaaa, role: worker}
actions: [await gone w0, release services w0, remove w0, join, await member, resume traffic, set availability active]
