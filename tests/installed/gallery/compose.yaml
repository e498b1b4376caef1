# The application of docs/migrate.md. The test sets DB_PASSWORD and writes token.txt.
services:
  web:
    build: web
    init: true
    ports: ["80:8080"]
    volumes: ["uploads:/app/uploads"]
  # The database has only its image's VOLUME.
  db:
    build: db
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD}
      PGPASSWORD: ${DB_PASSWORD}
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 10s
      start_period: 60s
  bare:
    build: bare
    read_only: true
    cap_drop: [ALL]
    environment: {discovery.type: single-node}
    secrets: [token]
    configs: [recipe]
    deploy: {replicas: 0}
volumes:
  uploads:
secrets:
  token: {file: token.txt}
configs:
  recipe: {file: bare/Dockerfile}
