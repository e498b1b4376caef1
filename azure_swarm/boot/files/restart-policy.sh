#!/bin/sh
# Packages ask this before they start or stop a service; 101 forbids it. Health checks fail while containerd restarts.
[ "$*" != "containerd.service restart" ] || exit 101
