rule: No swarm starts while a manager is on its way back into one.
refused: >-
  Cannot start a new swarm while the engine of m-1 may still belong to one (pending). Restore that swarm, or run 'docker
  swarm leave --force' on the host, then run the command again.
given:
  engines: {m-0: {state: inactive}, m-1: {state: pending, id: m1}}
