# A compose file that was written for a laptop. The test copies db/ from the gallery.
x-app: &app
  build: .
  volumes: [".:/app"]
  environment:
    DATABASE_PASSWORD: postgres
    REDIS_URL: redis://board-redis:6379
    EMAIL_HOST: mail

services:
  web:
    <<: *app
    command: gunicorn board.wsgi --bind 0.0.0.0:8000 --workers 2 --reload
    ports:
      - "8000:8000"
      - "5678:5678" # debugpy
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_started}
      mail: {condition: service_started}
    healthcheck:
      test: [CMD, python3, -c, "import urllib.request as r; r.urlopen('http://localhost:8000/')"]
      interval: 5s
      timeout: 20s
      start_period: 60s
  worker:
    <<: *app
    command: python3 manage.py work
    depends_on:
      migrate: {condition: service_completed_successfully}
      redis: {condition: service_started}
  migrate:
    <<: *app
    command: python3 manage.py migrate
    depends_on:
      db: {condition: service_healthy}
  db:
    build: db
    ports: ["5432:5432"]
    environment: {POSTGRES_PASSWORD: postgres}
    volumes: ["pgdata:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 10s
      start_period: 60s
  redis:
    build: redis
    container_name: board-redis
    ports: ["6379:6379"]
  mail:
    image: axllent/mailpit
    ports: ["8025:8025", "1025:1025"]

volumes:
  pgdata:
