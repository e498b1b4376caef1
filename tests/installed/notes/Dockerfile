FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-psycopg2 \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
# A new volume gets the owner of this folder.
RUN install -d -o nobody /uploads
WORKDIR /app
COPY . .
USER nobody
CMD ["python3", "-u", "notes.py", "serve"]
