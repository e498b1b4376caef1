services:
  a: {image: postgres, entrypoint: [sleep, "1"]}
  b: {image: postgres, entrypoint: [sleep, "1"]}
  c: {image: postgres}
  d: {image: postgres, command: [sleep, "1"]}
