rule: A swarm starts when no manager is in one.
starts: true
given:
  engines: {m-0: {state: inactive}, m-1: {state: inactive}}
