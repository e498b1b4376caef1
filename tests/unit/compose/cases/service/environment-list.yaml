# warned: services.a.environment passes on variables that are not set: D.
# Variables as a list.
services:
  a:
    image: nginx
    environment: [B=2, A=1, "C=", D, "E=a=b", A=3]
