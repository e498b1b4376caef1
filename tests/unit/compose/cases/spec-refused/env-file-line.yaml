# dialect: spec
# refused: bad.env:2: the line must be NAME=value; got a space in the name.
# A line of an environment file must be a variable.
services:
  a: {image: nginx, env_file: ../files/bad.env}
