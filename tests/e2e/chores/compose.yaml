# A cron job and an autoscaled service. The test stores worker.env in the stack.
services:
  tick:
    build: .
    command: [echo, tock]
    deploy:
      replicas: 0
      labels: {swarm.cronjob.enable: "true", swarm.cronjob.schedule: "* * * * *"}
  worker:
    build: .
    command: [sleep, infinity]
    init: true
    env_file: [{path: worker.env, required: false}]
    deploy:
      labels: {azure-swarm.replicas: 1-2, azure-swarm.cpu-target: 20%}
      resources:
        limits: {cpus: "0.1"}
