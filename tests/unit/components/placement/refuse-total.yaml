rule: All reservations together must not exceed the capacity of all nodes.
services:
  a: {image: a, deploy: {replicas: 2, resources: {reservations: {cpus: "1.5", memory: 1G}}}}
  b: {image: b, deploy: {replicas: 3, resources: {reservations: {cpus: "1.5"}}}}
refusal: The services reserve 7.5 vCPUs, but 3 nodes can offer only 6 vCPUs.
