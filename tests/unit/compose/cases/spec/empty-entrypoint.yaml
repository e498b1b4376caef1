# An empty entrypoint removes that of the image, so the command is the program.
# dialect: spec
# warned: services.c.entrypoint has no effect: the image's entrypoint runs if this is empty; name the program here.
services:
  a: {image: postgres, entrypoint: [], command: [sleep, "1"]}
  b: {image: postgres, entrypoint: "", command: sleep 1}
  c: {image: postgres, entrypoint: []}
  d: {image: postgres, entrypoint: null, command: sleep 1}
