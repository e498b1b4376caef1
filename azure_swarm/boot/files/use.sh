#!/bin/sh
# Prints the seconds since the boot, then the processor time of each container: microseconds from cgroup v2, or
# nanoseconds from v1. It reads nothing from whoever asks.
cut -d ' ' -f 1 /proc/uptime
cd /sys/fs/cgroup || exit
# Containers come and go meanwhile. Their folders depend on the engine's driver: systemd or cgroupfs.
grep -Hs ^usage_usec system.slice/docker-*.scope/cpu.stat docker/*/cpu.stat
grep -Hs . cpuacct/docker/*/cpuacct.usage
echo end
