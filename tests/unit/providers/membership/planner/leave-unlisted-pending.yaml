rule: An interrupted join ends by force.
leaves: {host: worker-0-aaaaaa, id: w0}
given:
  engine: {state: pending}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [leave by force]
