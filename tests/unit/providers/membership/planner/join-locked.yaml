rule: A locked host does not join.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: locked}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
refused: Host 'worker-0-aaaaaa' is locked. Unlock it with 'docker swarm unlock' on the host, then run the command again.
