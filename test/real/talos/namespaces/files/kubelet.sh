#!/bin/sh
# The kubelet has its own /proc, and must also see the node's copy of the kernel's settings. Like runc.sh, it sets no limits.
set -e
for folder in kernel vm; do mount --bind "/var/run/sysctl/$folder" "/proc/sys/$folder"; done
# The nodes share this machine's disk, so the kubelet's default of 15% free space would evict pods from a large one.
exec /usr/libexec/kubelet "$@" --cgroups-per-qos=false --enforce-node-allocatable= \
  --eviction-hard='nodefs.available<1Gi' --image-gc-high-threshold=100
