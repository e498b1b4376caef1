FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends redis-server \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
USER redis
CMD ["redis-server", "--protected-mode", "no", "--save", ""]
