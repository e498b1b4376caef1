# The stand-ins for Azure's services: haproxy and relay.py for the load balancer, and Debian's docker-registry for the
# container registry, with htpasswd for its accounts and openssl for its certificate. The sandbox adds the command and the
# files.
FROM debian:trixie-slim
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends \
       apache2-utils busybox ca-certificates curl docker-registry haproxy iproute2 iptables openssl python3 socat \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
COPY relay.py /usr/local/lib/sandbox/relay.py
