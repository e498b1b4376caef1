rule: No swarm starts on a worker of another one.
refused: >-
  Host 'm-0' is a worker of a swarm whose managers are unknown. Run 'docker swarm leave' on the host, then run the command again.
given:
  engines: {m-1: {state: active}, m-0: {state: active}, m-2: {state: inactive}}
