# warned: services.a.configs loses entries: when a second file defines the service, Docker keeps only the last entry with each key.
# warned: services.a.ports loses entries: when a second file defines the service, Docker keeps only the last entry with each key.
# with: lists-that-are-keyed.with.yaml
# Docker merges ports without a published one if two files have the service.
services:
  a: {image: nginx, ports: ["80-82", "9:9"], configs: [{source: c, target: /a}, {source: c, target: /b}]}
configs: {c: {file: ../files/data.txt}}
