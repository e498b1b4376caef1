rule: Nothing changes during an election.
quorum: false
given:
  nodes:
    - {id: m0, name: m-0, role: manager}
    - {id: m1, name: m-1, role: manager}
