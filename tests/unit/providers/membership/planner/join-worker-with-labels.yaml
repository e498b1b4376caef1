rule: A node gets its labels before it is active, so that no task starts where it must not run.
wanted: {host: worker-0-aaaaaa, role: worker, labels: {disk: ssd}}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [join, await member, resume traffic, label, set availability active]
