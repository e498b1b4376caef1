services:
  # Replace this service with your application.
  client:
    image: alpine/psql:17.5
    entrypoint:
      - sh
      - -ec
      - |
        export PGPASSWORD="$$(cat /run/secrets/db_password)"
        while true; do psql --command 'SELECT now()'; sleep 60; done
    init: true
    environment:
      PGHOST: ${DB_HOST:?}
      PGSSLMODE: ${DB_SSLMODE:-require}
      PGUSER: notes
      PGDATABASE: postgres
    secrets: [db_password]
    depends_on:
      db: {condition: service_healthy, required: false}
  # This service runs only in stacks that activate its profile.
  db:
    profiles: [local-database]
    image: postgres:17
    environment:
      POSTGRES_USER: notes
      POSTGRES_DB: postgres
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 10s
      start_period: 60s
volumes:
  data:
secrets:
  db_password:
    file: db_password.example
