# A compose file that was written for a laptop. Django stores uploads, and nginx serves them.
services:
  web:
    build: .
    volumes: [".:/app", "./media:/app/media"]
  nginx:
    build: nginx
    ports: ["80:80"]
    volumes: ["./media:/srv/media:ro"]
    depends_on: [web]
