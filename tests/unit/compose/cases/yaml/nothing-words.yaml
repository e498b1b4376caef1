# warned: services.a.environment passes on variables that are not set: A, B, C, D, E.
# YAML's words for null.
services:
  a: {image: nginx, environment: {A: null, B: ~, C: Null, D: NULL, E: , F: "null", G: nULL}}
