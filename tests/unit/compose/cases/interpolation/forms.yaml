# environment: SET=value EMPTY=
# warned: services.a.environment.J uses the variable UNSET, which is not set.
# Variables in every form.
services:
  a:
    image: nginx
    environment:
      A: $SET
      B: ${SET}
      C: ${UNSET-default}
      D: ${EMPTY-default}
      E: ${EMPTY:-default}
      F: ${UNSET:-default}
      G: ${SET:?must be set}
      H: ${EMPTY?must be set}
      I: $$SET $${SET}
      J: ${UNSET}
      K: ${UNSET:-}
      L: a${SET}b$SET-c
