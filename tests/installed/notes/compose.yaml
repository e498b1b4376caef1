# An application at the root of its repository. The test writes db_password.txt.
services:
  web:
    build: .
    ports: ["80:8080"]
    secrets: [db_password]
    depends_on:
      migrate: {condition: service_completed_successfully}
    healthcheck:
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/8080"]
      interval: 2s
      start_period: 60s
    deploy:
      replicas: 2
      update_config: {order: start-first}
  migrate:
    build: .
    command: [python3, notes.py, migrate]
    secrets: [db_password]
    depends_on:
      db: {condition: service_healthy}
    deploy:
      restart_policy: {condition: on-failure, max_attempts: 5, delay: 2s}
  db:
    build: db
    ports: ["5432:5432"]
    secrets: [db_password]
    volumes: ["data:/data"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 2s
      start_period: 60s
volumes:
  data:
secrets:
  db_password:
    file: db_password.txt
