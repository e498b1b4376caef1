rule: No second swarm starts while the first may be alive.
refused: >-
  Cannot start a new swarm while m-1, m-2 cannot be reached, because a swarm may still run there. Bring the host back, or remove it
  from the state with 'pulumi state delete'.
given:
  engines: {m-2: null, m-0: {state: inactive}, m-1: null}
