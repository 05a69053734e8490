#!/bin/sh
# First process of the guest. It mounts the shared root read-only below a layer in memory, and starts the agent.
set -eu
/bin/busybox --install -s /bin
for module in /modules/*; do insmod "$module"; done
mkdir /shared /memory /new
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 root /shared
mount -t tmpfs tmpfs /memory
mkdir /memory/upper /memory/work
mount -t overlay -o lowerdir=/shared,upperdir=/memory/upper,workdir=/memory/work overlay /new
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
mount -t devtmpfs devtmpfs /new/dev
mount -t tmpfs tmpfs /new/run
mkdir /new/dev/shm
ln -s /proc/self/fd /new/dev/fd
cp -r /guest /new/guest
export PATH=/guest:/usr/sbin:/usr/bin:/usr/lib/frr
exec /bin/switch_root /new /bin/sh -c 'modprobe br_netfilter && python3 /guest/agent.py; exit'
