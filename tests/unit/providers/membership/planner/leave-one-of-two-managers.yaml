rule: One manager is a majority of itself.
leaves: {host: manager-1-aaaaaa, id: m1}
given:
  engine: null
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, reachable: false, ready: false}
actions: [await gone m1, demote m1, release services m1, remove m1]
