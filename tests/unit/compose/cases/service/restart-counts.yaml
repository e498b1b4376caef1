# Only failures are counted.
services:
  a: {image: nginx, restart: "always:3"}
  c: {image: nginx, restart: "on-failure:+2"}
  d: {image: nginx, restart: "always:"}
