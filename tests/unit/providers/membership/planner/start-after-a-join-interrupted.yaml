rule: A host whose join was interrupted before it got an id never belonged to a swarm, so a new one may start.
starts: true
given:
  engines: {m-0: {state: inactive}, m-1: {state: pending, managers: ["m0:2377"]}}
