#!/bin/sh
# Prints the seconds since the boot, then the processor time of each container: microseconds from cgroup v2, or
# nanoseconds from v1. It runs in /sys/fs/cgroup, and reads nothing from whoever asks.
cut -d ' ' -f 1 /proc/uptime
# The folder's place depends on the engine's settings. Containers come and go meanwhile.
find . -regextype posix-extended -regex '.*[0-9a-f]{64}(\.scope)?/(cpu\.stat|cpuacct\.usage)' \
    -exec grep -HE '^(usage_usec )?[0-9]+$' {} + 2>/dev/null
echo end
