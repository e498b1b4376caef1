rule: No swarm starts while a manager is locked.
refused: Manager 'm-1' is locked and its key is unknown. Unlock it with 'docker swarm unlock', then run the command again.
given:
  engines: {m-0: {state: inactive}, m-2: {state: locked}, m-1: {state: locked}}
