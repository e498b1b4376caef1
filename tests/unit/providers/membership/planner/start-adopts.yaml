rule: The swarm of a manager is adopted, whatever the state of the others.
starts: false
given:
  engines: {m-0: {state: inactive}, m-1: {state: active, cluster: c1}, m-2: null}
