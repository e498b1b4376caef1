rule: A worker's address does not prove which swarm it belongs to.
wanted: {host: worker-0-aaaaaa, role: worker}
given:
  engine: {state: active, id: w9, managers: ["w1:2377"]}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: w1, name: worker-1-aaaaaa, role: worker, manager_address: "w1:2377"}
refused: >-
  Host 'worker-0-aaaaaa' is a member of another swarm. Run 'docker swarm leave' on the host, then run the command again.
