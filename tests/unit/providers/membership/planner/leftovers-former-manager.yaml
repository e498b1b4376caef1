rule: A dead manager that the program no longer wants is removed, but not one that others have added, which may be restarting.
given:
  wanted_managers: [manager-0]
  former_managers: [manager-0, manager-1, manager-2]
  nodes:
    - {id: m0, name: manager-0, role: manager, leader: true}
    - {id: m1, name: manager-1, role: manager, ready: false, reachable: false}
    - {id: m2, name: manager-2, role: manager}
    - {id: m9, name: theirs, role: manager, ready: false, reachable: false}
leftovers: [m1]
