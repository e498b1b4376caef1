# environment: FLAGS=--quiet OPTION=--name="x"
# warned: services.a.command uses the variable NONE, which is not set.
# Variables are replaced before a command line is split.
services:
  a: {image: nginx, command: "serve ${FLAGS} ${OPTION} ${NONE} end"}
