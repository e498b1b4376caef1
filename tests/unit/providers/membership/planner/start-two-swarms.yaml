rule: Two swarms are never merged.
refused: "The managers are members of different swarms (c1, c2). Remove the managers that do not belong to this stack's swarm."
given:
  engines: {m-0: {state: active, cluster: c2}, m-1: {state: active, cluster: c1}}
