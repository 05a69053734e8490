#!/bin/sh
# The kubelet has its own /proc, and must also see the node's copy of the kernel's settings. Like runc.sh, it sets no limits.
set -e
for folder in kernel vm; do mount --bind "/var/run/sysctl/$folder" "/proc/sys/$folder"; done
exec /usr/libexec/kubelet "$@" --cgroups-per-qos=false --enforce-node-allocatable=
