# dialect: spec
# refused: 5: services.a.image has a ${ that starts no variable; write $$ for a dollar sign.
# A brace must be closed.
services:
  a: {image: "nginx${UNSET"}
