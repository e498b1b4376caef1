rule: No swarm starts while a manager's engine remembers one but is in error.
refused: >-
  No new swarm is started while the engine of m-1 may still belong to one (error): restore that swarm, or run 'docker
  swarm leave --force' on the host, then run again.
given:
  engines: {m-0: {state: inactive}, m-2: {state: error}, m-1: {state: error}}
