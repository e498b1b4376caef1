rule: No swarm starts while a manager's engine remembers one but is in error.
refused: >-
  Cannot start a new swarm while the engine of m-1 may still belong to one (error). Restore that swarm, or run 'docker
  swarm leave --force' on the host, then run the command again.
given:
  engines: {m-0: {state: inactive}, m-2: {state: error}, m-1: {state: error}}
