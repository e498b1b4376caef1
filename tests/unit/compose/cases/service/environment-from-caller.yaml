# environment: A=caller B=caller C=caller D=caller
# warned: services.a.environment passes on variables that are not set: E.
# An empty variable takes the caller's value.
services:
  a:
    image: nginx
    environment: {A: , B: "", C: own, E: }
  b:
    image: nginx
    environment: [D, "C="]
