rule: A worker of another swarm is recognized by its managers' addresses.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: x1, managers: ["x9:2377"]}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
refused: >-
  Host 'worker-0-aaaaaa' is a member of another swarm. Run 'docker swarm leave' on the host, then run the command again.
