# A host with another engine than Debian's. Its programs take the places of Debian's; the units stay.
ARG NODE
FROM ${NODE}
COPY bin/dockerd bin/docker-proxy runc/runc /usr/sbin/
COPY runc/libseccomp.so.2 /usr/local/lib/
COPY bin/docker bin/containerd bin/containerd-shim-runc-v2 /usr/bin/
# Since version 29 containerd keeps the images, and so it needs the machine's file system that supports overlays.
RUN ldconfig && printf '%s\n' 'version = 3' 'root = "/var/lib/docker/containerd-root"' \
        'disabled_plugins = ["io.containerd.grpc.v1.cri"]' >/etc/containerd/config.toml
