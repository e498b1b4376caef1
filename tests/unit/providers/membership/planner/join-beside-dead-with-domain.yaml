rule: A dead manager that is wanted by a name with a domain is not removed in favour of another.
wanted: {host: m3.example.org, role: manager}
given:
  engine: {state: inactive}
  wanted_managers: [m1.example.org, m2.example.org, m3.example.org]
  nodes:
    - {id: m1, name: m1, role: manager, leader: true}
    - {id: m2, name: m2, role: manager, ready: false, reachable: false}
actions: [join, await member, await quorum, promote, await quorum, resume traffic, set availability active]
