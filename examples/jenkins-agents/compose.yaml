# Two agents for an existing Jenkins controller. They connect to it, so they publish no port.
name: jenkins

x-agent: &agent
  image: jenkins/inbound-agent:3355.v388858a_47b_33-5-jdk21
  # The agent reads the secret from the file, which keeps it out of the list of processes.
  command: [-url, "${JENKINS_URL:?}", -webSocket, -workDir, /home/jenkins/agent, -secret, "@/run/secrets/agent"]
  init: true
  restart: always
  deploy:
    labels:
      # Workspaces are disposable, so an agent can move to any host.
      azure-swarm.ephemeral: /home/jenkins/agent,/home/jenkins/.jenkins
    resources:
      limits: {memory: 1G}
      reservations: {memory: 512M}
    update_config:
      # Jenkins accepts only one connection for each node.
      order: stop-first

# Each node has its own name and secret, so each agent is a service, and not a replica.
services:
  agent-1:
    <<: *agent
    environment: {JENKINS_AGENT_NAME: swarm-1}
    secrets: [{source: swarm-1, target: agent}]
  agent-2:
    <<: *agent
    environment: {JENKINS_AGENT_NAME: swarm-2}
    secrets: [{source: swarm-2, target: agent}]

secrets:
  swarm-1: {environment: SWARM_1_SECRET}
  swarm-2: {environment: SWARM_2_SECRET}
