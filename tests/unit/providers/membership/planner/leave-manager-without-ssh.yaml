rule: A manager that does not answer over SSH is demoted like any other.
leaves: {host: manager-2, id: m2}
given:
  wanted_managers: [manager-0]
  engine: null
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: m1, name: manager-1, role: manager}
    - {id: m2, name: manager-2, role: manager}
actions:
  - check shutdown m2
  - await others m2
  - set availability pause
  - evacuate m2
  - set availability drain
  - release services m2
  - await drained m2
  - await quorum
  - demote m2
  - await quorum
  - remove m2
