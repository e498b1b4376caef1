# Files with what the documents of a release called ignored, closed or not read. `# hosts:` names their engine.
# After a change of `cases`: .venv/bin/python -m tests.upgrade.record COMMIT compose, for the latest release.
cases:
  dotenv:
    .env: |
      DATABASE=value-of-a-laptop
      PORT=3000
      TAG=value-of-a-tag
      UNUSED=1
    compose.yaml: |
      version: "3.8"
      services:
        api:
          image: node:22
          environment: ["DATABASE=${DATABASE:-db.example.org}"]
          ports: ["${PORT:-80}:3000"]
        tagged: {image: "node:${TAG:-22}"}
        passing: {image: node, environment: [DATABASE]}
        empty: {image: node, environment: {DATABASE: ""}}
        plain: {image: node, environment: {DATABASE: db}}
  dotenv-and-objects:
    .env: |
      NETWORK=laptop
      KEY=./laptop.txt
    laptop.txt: value-of-a-laptop
    server.txt: value-of-a-server
    compose.yaml: |
      version: "3.8"
      services:
        joining: {image: node, networks: [back]}
        secret: {image: node, secrets: [key]}
        config: {image: node, configs: [page]}
        plain: {image: node}
      networks:
        back: {name: "${NETWORK:-server}"}
      secrets:
        key: {file: "${KEY:-./server.txt}"}
      configs:
        page: {file: "${KEY:-./server.txt}"}
  dotenv-and-variables:
    .env: TAG=laptop
    compose.yaml: |
      # environment: TAG=22
      version: "3.8"
      services:
        api: {image: "node:${TAG}"}
  dotenv-without-version:
    .env: TAG=20
    compose.yaml: |
      services:
        api: {image: "node:${TAG:-22}"}
  dotenv-that-is-broken:
    .env: "TAG='20"
    compose.yaml: |
      version: "3.8"
      services:
        api: {image: "node:${TAG:-22}"}
  profiles:
    .env: COMPOSE_PROFILES=debug
    compose.yaml: |
      services:
        api: {image: node}
        debugger: {image: node, profiles: [debug]}
  override:
    compose.override.yaml: "services: {api: {user: root}}"
    compose.yaml: "services: {api: {image: node}}"
  # test_restarts.py gives this to the environment existing-hosts, whose service has the same spec.
  page:
    .env: |
      COPIES=3
    compose.yaml: |
      version: "3.8"
      services:
        page:
          image: nginx:1.27
          ports: ["80:80"]
          security_opt: [no-new-privileges]
          deploy: {replicas: "${COPIES:-2}"}
  security-opt:
    compose.yaml: |
      services:
        tool: {image: debian, security_opt: [seccomp=unconfined, apparmor=unconfined]}
        web: {image: nginx, security_opt: ["no-new-privileges:true", "label:disable"]}
        unknown: {image: nginx, security_opt: [systempaths=unconfined]}
  security-opt-on-an-old-engine:
    compose.yaml: |
      # hosts: 20
      services:
        web: {image: nginx, security_opt: [no-new-privileges]}
  running-once:
    compose.yaml: |
      services:
        once: {image: node, restart: "no"}
        policy: {image: node, restart: "no", deploy: {restart_policy: {condition: any}}}
        migrate: {image: node, deploy: {update_config: {parallelism: 2}}}
        everywhere: {image: node, deploy: {mode: global}}
        api:
          image: node
          depends_on:
            migrate: {condition: service_completed_successfully}
            everywhere: {condition: service_completed_successfully}
  entrypoint:
    compose.yaml: |
      services:
        list: {image: node, entrypoint: [], command: [node, main.js]}
        text: {image: node, entrypoint: "", command: node main.js}
        alone: {image: node, entrypoint: []}
  tmpfs:
    compose.yaml: |
      # hosts: 28
      services:
        api: {image: node, tmpfs: ["/run:exec"]}
  local-files:
    umask-002.conf: a
    site/index.html: b
    site/.DS_Store: c
    compose.yaml: |
      services:
        file: {image: nginx, volumes: ["./umask-002.conf:/etc/nginx/nginx.conf:ro"]}
        folder: {image: nginx, volumes: ["./site:/site:ro"]}
  ports:
    compose.yaml: |
      services:
        dns: {image: bind, ports: ["53:53/udp", "127.0.0.1:8053:80"]}
  schedule:
    compose.yaml: |
      services:
        dump:
          image: postgres
          deploy:
            replicas: 0
            labels: [swarm.cronjob.enable=true, swarm.cronjob.schedule=0 3 * * *]
  data:
    compose.yaml: |
      services:
        unnamed: {image: postgres, volumes: [/var/lib/postgresql/data]}
        folder: {image: postgres, volumes: ["/srv/rows:/var/lib/postgresql/data"]}
        server: {image: nginx, ports: ["80:80"], restart: on-failure}
  data-with-start-first:
    compose.yaml: |
      services:
        db:
          image: postgres
          volumes: ["rows:/var/lib/postgresql/data"]
          deploy: {update_config: {order: start-first}}
      volumes: {rows: }
  data-in-a-folder:
    compose.yaml: |
      services:
        db: {image: postgres, volumes: ["./rows:/var/lib/postgresql/data"]}
  data-in-a-folder-that-is-read:
    rows/.gitkeep: "# keep"
    compose.yaml: |
      services:
        reader: {image: postgres, volumes: ["./rows:/rows:ro"]}
  bridge:
    compose.yaml: |
      services:
        api: {image: node, networks: [back]}
      networks:
        back: {driver: bridge}
  tmpfs-on-an-old-engine:
    compose.yaml: |
      services:
        api: {image: node, tmpfs: ["/run:exec"], oom_score_adj: 500}
  ipv6:
    compose.yaml: |
      # hosts: 28
      services:
        api: {image: node}
      networks:
        default:
          enable_ipv6: true
          ipam: {config: [{subnet: 10.9.0.0/24}, {subnet: "fd00::/64"}]}
  subnets-that-overlap:
    compose.yaml: |
      services:
        api: {image: node, networks: [one, two]}
      networks:
        one: {ipam: {config: [{subnet: 10.9.0.0/16}]}}
        two: {ipam: {config: [{subnet: 10.9.1.0/24}]}}
  largest-ulimit:
    compose.yaml: |
      services:
        api: {image: node, ulimits: {memlock: 9223372036854775807}}

# The intended differences from the latest release, as test_readings.py prints them, each with its reason.
# Each one needs its upgrade step in CHANGELOG.md.
# The record has version 1 of the defaults, so these include the changes of version 3.
differences:
  service/container-name.yaml Service a TaskTemplate.Networks[id-of-s1a33cf_default].Aliases[web]: A container_name resolves.
  interpolation/in-top-level.yaml Service a TaskTemplate.ContainerSpec.Hostname: &hostname A single task with a volume keeps its hostname.
  own/data-in-a-folder-that-is-read/compose.yaml Service reader TaskTemplate.ContainerSpec.Hostname: *hostname
  own/data-in-a-folder/compose.yaml Service db TaskTemplate.ContainerSpec.Hostname: *hostname
  own/data-with-start-first/compose.yaml Service db TaskTemplate.ContainerSpec.Hostname: *hostname
  own/data/compose.yaml Service folder TaskTemplate.ContainerSpec.Hostname: *hostname
  own/data/compose.yaml Service unnamed TaskTemplate.ContainerSpec.Hostname: *hostname
  several/top-level.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  several/volumes.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  several/volumes.yaml Service b TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/empty-entrypoint.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/empty-entrypoint.yaml Service b TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/empty-entrypoint.yaml Service c TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/empty-entrypoint.yaml Service d TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/extends-with-tags.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/extends-with-tags.yaml Service base TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/extends.yaml Service b TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/forms-of-compose-config.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/include.yaml Service included TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/overrides.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  spec/several.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/blog.yaml Service db TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/blog.yaml Service wordpress TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/cloud.yaml Service app TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/cloud.yaml Service cron TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/cloud.yaml Service db TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/databases.yaml Service mysql TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/databases.yaml Service postgres TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/layers.yaml Service db TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/logging.yaml Service elasticsearch TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/many-labels.yaml Service traefik TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/meetings.yaml Service web TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/monitoring.yaml Service prometheus TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/portainer.yaml Service portainer TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/queue.yaml Service kafka TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/swarm-monitoring.yaml Service alertmanager TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/swarm-monitoring.yaml Service grafana TaskTemplate.ContainerSpec.Hostname: *hostname
  stacks/swarm-monitoring.yaml Service loki TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/cluster.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/declared.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/driver-options-alone.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/driver.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/external.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/long-consistency.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/long-volume.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/name.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/short-anonymous.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/short-named.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/short-propagation.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/short-unknown-options.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  volumes/templates.yaml Service a TaskTemplate.ContainerSpec.Hostname: *hostname
  several/nothing-over-something.yaml Service a RollbackConfig.Order: &order A web service starts first without Cluster too.
  several/nothing-over-something.yaml Service a RollbackConfig.Parallelism: *order
  several/nothing-over-something.yaml Service a UpdateConfig.Order: *order
  stacks/databases.yaml Service postgres TaskTemplate.ContainerSpec.Healthcheck.StartPeriod: A database gets time to recover without Cluster too.
