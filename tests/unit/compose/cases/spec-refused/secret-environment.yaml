# dialect: spec
# refused: 6: secrets.s.environment names the environment variable 'UNSET', which is not set. A deployment takes it from the setting variables or from .env, never from the shell.
# The variable of a secret must be set.
services:
  a: {image: nginx}
secrets: {s: {environment: UNSET}}
