#!/usr/bin/env bash
# Mounts what a container runtime would give Talos, and starts it. It runs as process 1 in the namespaces of a node.
# Source of the mounts: github.com/siderolabs/talos, v1.14.1: pkg/provision/providers/docker/node.go.
set -euo pipefail

name=$1
run=$ORRERY_TALOS_SANDBOX
node=$run/nodes/$name
memory=$node/memory
root=$memory/root

hostname "$name"
mkdir -p "$memory"
mount -t tmpfs tmpfs "$memory"
mkdir "$memory"/{root,upper,work}
mount -t overlay overlay -o "lowerdir=$run/talos:$run/debian,upperdir=$memory/upper,workdir=$memory/work" "$root"
cd "$root"

# Talos builds an overlay on /etc, which must not have Debian's files.
mount -t tmpfs -o mode=755 tmpfs etc
cp -a "$run/talos/etc/." etc
echo "$name" >etc/hostname
schematic=$(cat "$node/schematic")
# The Image Factory records the schematic of an image as this extension.
if [[ -n $schematic ]]; then
  echo "layers: [{ image: 0.sqsh, metadata: { name: schematic, version: \"$schematic\" } }]" >etc/extensions.yaml
fi

for folder in dev run system tmp; do mount -t tmpfs -o mode=755 tmpfs "$folder"; done
mkdir dev/{pts,shm} system/state
mount --bind "$node/state" system/state
cp -a opt/. "$node/opt"
for folder in machine opt var; do mount --bind "$node/$folder" "$folder"; done
ln -sfn /run var/run

# The node gets none of this machine's disks.
cp -a /dev/{null,zero,full,random,urandom,tty,kmsg} dev
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mount -t tmpfs tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd

mount -t sysfs sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t bpf bpf sys/fs/bpf
# ../docker.sh explains why this folder must be empty.
mount -t tmpfs tmpfs sys/kernel
mount -o remount,bind,ro sys

# These settings belong to the whole kernel, so the node only gets a copy of them, with a boot ID of its own.
mount -t proc proc proc
mkdir run/sysctl
(cd /proc/sys && find kernel vm fs user -type f -perm -u=r -not -path 'fs/binfmt_misc/*' -exec cp --parents -t "$root/run/sysctl" {} +) || true
cat /proc/sys/kernel/random/uuid >run/sysctl/kernel/random/boot_id
for folder in kernel vm fs user; do mount --bind "run/sysctl/$folder" "proc/sys/$folder"; done

pivot_root . mnt
: >/machine/booted
exec env -i PLATFORM=container /bin/sh -c 'umount --lazy /mnt && mount -o remount,bind,ro / && exec /sbin/init'
