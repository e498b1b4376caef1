FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends busybox haproxy wrk && rm -rf /var/lib/apt/lists/*
COPY web.cfg /etc/web.cfg
CMD ["haproxy", "-f", "/etc/web.cfg"]
