#!/bin/sh
# Prints the seconds since the boot, then the processor time of each container: microseconds from cgroup v2, or
# nanoseconds from v1. The argument is the root of the cgroups. It reads nothing from whoever asks.
cut -d ' ' -f 1 /proc/uptime
# The folder's place depends on the engine's settings. Containers come and go meanwhile.
find "$1" -regextype posix-extended -regex '.*[0-9a-f]{64}(\.scope)?/(cpu\.stat|cpuacct\.usage)' \
    -exec grep -HE '^(usage_usec )?[0-9]+$' {} + 2>/dev/null
echo end
