# dialect: spec
# refused: 5: services.a.image has a ${ that does not start a valid variable. Write $$ for a dollar sign.
# A brace must be closed.
services:
  a: {image: "nginx${UNSET"}
