rule: A manager joins when the others have a quorum, and the next one waits until it is reachable.
wanted: {host: manager-1-aaaaaa, role: manager}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
actions: [join, await member, await quorum, promote, await quorum, resume traffic, set availability active]
