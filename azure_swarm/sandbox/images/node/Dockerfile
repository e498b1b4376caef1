# A host of the sandbox: Debian with systemd, cloud-init, OpenSSH and Docker's engine, booted as a container.
ARG RELEASE=trixie
FROM debian:${RELEASE}-slim
# Since Debian 13 Docker's client is a package of its own.
RUN apt-get -q update \
    && DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends \
       apparmor auditd busybox-static ca-certificates chrony cloud-init curl dbus docker.io e2fsprogs iproute2 iptables \
       iputils-ping kmod netbase openssh-server procps python3 sudo systemd systemd-sysv \
       unattended-upgrades $(apt-cache pkgnames docker-cli | grep -x docker-cli) \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
COPY entrypoint /usr/local/sbin/sandbox-entrypoint
COPY mesh.py /usr/local/lib/sandbox/mesh.py
COPY mesh.service /etc/systemd/system/mesh.service
# - policy-rc.d of the base image prevents packages from starting services; a host must allow it.
# - Each host creates its own SSH keys and machine-id at boot. The machine-id is empty rather than absent, which would
#   mean "first boot" to systemd: it would enable every preset, including networkd's two-minute wait.
# - Docker configures the network, there are no devices for udev and gettys, and the host must not control the clock and
#   the kernel's audit, which belong to this machine. The sandbox never upgrades packages by itself.
RUN rm -f /usr/sbin/policy-rc.d \
    && mkdir -p /var/lib/cloud/seed/nocloud && rm -f /etc/ssh/ssh_host_* /var/lib/dbus/machine-id && : > /etc/machine-id \
    && systemctl mask systemd-networkd.service systemd-networkd-wait-online.service systemd-firstboot.service \
       systemd-udevd.service systemd-udevd-kernel.socket systemd-udevd-control.socket \
       getty.target console-getty.service getty@.service systemd-logind.service \
       auditd.service audit-rules.service chrony.service apt-daily.timer apt-daily-upgrade.timer unattended-upgrades.service \
    && systemctl enable docker.service mesh.service ssh.service \
    && printf 'datasource_list: [NoCloud]\n' > /etc/cloud/cloud.cfg.d/90-sandbox.cfg
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/sbin/sandbox-entrypoint"]
