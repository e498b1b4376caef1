# The stand-in for Let's Encrypt: Debian's pebble with its name server, and curl to fetch its root. The sandbox adds the
# command and the files.
FROM debian:trixie-slim
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends curl pebble \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
# By default pebble tests its clients: it sleeps, refuses nonces, and skips validations at random.
ENV PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0
