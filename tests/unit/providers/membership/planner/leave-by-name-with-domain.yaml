rule: The entry of a dead machine is found by its hostname when its id has changed.
leaves: {host: w1.example.org, id: forgotten}
given:
  engine:
  nodes:
    - {id: m0, name: m0, role: manager, leader: true}
    - {id: w1, name: w1, role: worker, ready: false}
actions: [await gone w1, release services w1, remove w1]
