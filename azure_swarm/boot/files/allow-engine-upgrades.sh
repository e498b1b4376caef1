#!/bin/sh
# Lets unattended upgrades include the engine, containerd and runc on Debian, whose packages can leave containers alone.
# apt's settings have no conditions, and only the host knows what its image is based on.
set -eu
. /etc/os-release
[ "$ID" = debian ] || exit 0
here=${0%/*}
[ -e /usr/sbin/policy-rc.d ] || ln -s "$here/restart-policy.sh" /usr/sbin/policy-rc.d
ln -sf "$here/upgrades-debian.conf" /etc/apt/apt.conf.d/53-azure-swarm
