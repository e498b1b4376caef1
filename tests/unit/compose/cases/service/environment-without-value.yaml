# warned: services.a.environment passes on variables that are not set: A, B, C.
# warned: services.b.environment passes on variables that are not set: A.
# A variable without a value keeps that of the image.
services:
  a: {image: nginx, environment: {A: , B: ~, C: null}}
  b: {image: nginx, environment: [A]}
