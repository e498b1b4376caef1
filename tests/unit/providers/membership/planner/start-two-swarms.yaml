rule: Two swarms are never merged.
refused: "The managers are members of different swarms (c1, c2); remove those that do not belong."
given:
  engines: {m-0: {state: active, cluster: c2}, m-1: {state: active, cluster: c1}}
