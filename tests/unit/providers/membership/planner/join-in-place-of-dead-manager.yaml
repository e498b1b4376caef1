rule: A dead manager of the same name is demoted before it is removed, so that it no longer counts in the quorum.
wanted: {host: manager-1-aaaaaa, role: manager}
given:
  engine: {state: inactive}
  nodes:
    - {id: m0, name: manager-0-aaaaaa, role: manager, leader: true}
    - {id: m1, name: manager-1-aaaaaa, role: manager, ready: false, reachable: false}
    - {id: m2, name: manager-2-aaaaaa, role: manager}
actions:
  - await gone m1
  - demote m1
  - release services m1
  - remove m1
  - join
  - await member
  - await quorum
  - promote
  - await quorum
  - resume traffic
  - set availability active
