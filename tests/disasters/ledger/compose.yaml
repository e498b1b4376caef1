# As people write them: a database with a named volume, and no word about where it runs.
services:
  db:
    build: .
    command: [/start-db]
    volumes: ["data:/data"]
  api:
    build: .
    command: [python3, /api.py]
    ports: ["8080:8080"]
    deploy:
      replicas: 2
      update_config: {order: start-first}
volumes:
  data:
