# environment: GITLAB_HOST=git.example.com
# warned: services.gitlab.volumes[0] uses the variable DATA, which is not set.
# A source code host: configuration in a variable, runners, an SSH port.
version: "3.6"
services:
  gitlab:
    image: gitlab/gitlab-ce:17.3.1-ce.0
    hostname: ${GITLAB_HOST}
    ports: ["22:22", "80:80", "443:443"]
    volumes: [$DATA/data:/var/opt/gitlab, "${DATA:-/srv/gitlab}/logs:/var/log/gitlab", "/srv/gitlab/config:/etc/gitlab"]
    environment:
      GITLAB_OMNIBUS_CONFIG: "from_file('/omnibus_config.rb')"
      EXTRA: |
        external_url 'https://${GITLAB_HOST}'
        gitlab_rails['initial_root_password'] = File.read('/run/secrets/root').gsub("\n", "")
        nginx['custom'] = "proxy_set_header X-Real-IP $$remote_addr;"
    configs: [{source: gitlab, target: /omnibus_config.rb}]
    secrets: [{source: root}]
    healthcheck: {start_period: 5m, interval: 60s, timeout: 30s, retries: 5}
  runner:
    image: gitlab/gitlab-runner:alpine
    command: ["run", "--user=gitlab-runner", "--working-directory=/home/gitlab-runner"]
    deploy: {mode: replicated, replicas: 4, restart_policy: {condition: any, delay: 10s}}
    volumes: ["runner:/etc/gitlab-runner", /var/run/docker.sock:/var/run/docker.sock]
configs: {gitlab: {file: ../files/monitoring/nginx.conf}}
secrets: {root: {file: ../files/data.txt}}
volumes: {runner: {name: "runner-{{.Task.Slot}}"}}
