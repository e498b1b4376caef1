# A variable in a file must have a name.
# refused: no-name.env:2: the line must be NAME=value; got no name.
services:
  a:
    image: nginx
    env_file: ../files/no-name.env
