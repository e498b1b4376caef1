FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends haproxy socat && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY *.cfg udp.sh /
