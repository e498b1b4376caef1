rule: A node that should be drained stays as it joined, and gets no traffic from the start.
wanted: {host: worker-0-aaaaaa, role: worker, availability: drain}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [keep traffic away, join, await member]
