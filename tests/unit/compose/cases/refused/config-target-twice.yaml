# Two configs cannot have the same target.
# refused: 6: services.a.configs[1] must have a unique target; another entry has 'x' too.
services:
  a:
    image: nginx
    configs: [{source: c, target: x}, {source: d, target: x}]
configs:
  c: {file: ../files/data.txt}
  d: {file: ../files/data.txt}
