# A number cannot have more than 64 bits.
# refused: 7: services.a.configs[0].mode must be a whole number of at most 53 bits; got 100000000000000000000.
# differs: Docker sends the lower 64 bits, which are 0 here.
services:
  a:
    image: nginx
    configs: [{source: c, mode: 100000000000000000000}]
configs: {c: {file: ../files/data.txt}}
