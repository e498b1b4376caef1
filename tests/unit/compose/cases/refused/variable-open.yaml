# A brace must be closed.
# refused: 5: services.a.image has a ${ that starts no variable; write $$ for a dollar sign.
services:
  a:
    image: nginx${UNSET
