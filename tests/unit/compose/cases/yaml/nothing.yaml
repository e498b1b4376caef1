# warned: services.a.environment passes on variables that are not set: A, B, C, D.
# A variable that is null has no value; a label that is null is empty.
services:
  a:
    image: nginx
    environment: {A: , B: ~, C: null, D: Null, E: ""}
    labels: {a: , b: ~}
