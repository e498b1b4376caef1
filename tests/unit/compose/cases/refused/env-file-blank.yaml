# A variable in a file cannot have a blank in its name.
# refused: blank.env:1: the line must be NAME=value; got a space in the name.
services:
  a:
    image: nginx
    env_file: ../files/blank.env
