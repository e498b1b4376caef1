#!/bin/sh
# Installs the distribution's Docker engine, unless the image contains one.
set -eu
apt=/usr/local/lib/azure-swarm/apt.sh
# Turn off the stub resolver before any container can depend on it.
if systemctl is-active -q systemd-resolved.service; then
    if grep -qs '^nameserver 127.0.0.53' /etc/resolv.conf; then
        ln -sf /run/systemd/resolve/resolv.conf /etc/resolv.conf
    fi
    systemctl restart systemd-resolved.service
fi
command -v dockerd >/dev/null || "$apt" --no-install-recommends docker.io
# Since Debian 13 the client is in a package of its own, which docker.io only recommends.
command -v docker >/dev/null || "$apt" --no-install-recommends docker-cli
# At the first boot, systemd reads modules-load.d before our file exists. IPVS may also be built in, or missing.
modprobe -q ip_vs || true
usermod -aG docker "$1"
# Debian's packages enable their services. Enabling one again would reload systemd three times, which takes 2 s.
systemctl is-enabled -q docker.service || systemctl enable docker.service
systemctl start docker.service
# An engine that came with the image has started without our drop-in, which Docker 28 and later need.
case $(dockerd --version) in
    "Docker version "2[89].* | "Docker version "[3-9][0-9].*)
        pid=$(systemctl show --property MainPID --value docker.service)
        if ! grep -q GRPC_ENFORCE_ALPN_ENABLED "/proc/$pid/environ"; then
            systemctl daemon-reload
            systemctl restart docker.service
        fi
        ;;
esac
systemctl enable --now swarm-ready.socket container-firewall.service
