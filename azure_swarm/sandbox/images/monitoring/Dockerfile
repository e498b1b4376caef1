# Stand-ins for the official images of Prometheus: Debian's packages, with the names, users and folders of those.
FROM debian:trixie-slim AS packages
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends \
        busybox prometheus prometheus-alertmanager prometheus-node-exporter \
    && ln -s busybox /bin/wget && ln -s prometheus-alertmanager /bin/alertmanager \
    && ln -s prometheus-node-exporter /bin/node_exporter && install -d -o nobody /prometheus /alertmanager \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
USER nobody

FROM packages AS prometheus
VOLUME /prometheus
WORKDIR /prometheus
ENTRYPOINT ["/bin/prometheus"]

FROM packages AS alertmanager
VOLUME /alertmanager
WORKDIR /alertmanager
ENTRYPOINT ["/bin/alertmanager"]

FROM packages AS exporter
ENTRYPOINT ["/bin/node_exporter"]
