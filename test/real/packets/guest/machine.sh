#!/bin/sh
# Gives a machine its own name and files, in new namespaces.
set -eu
hostname "$1"
mount -t sysfs sysfs /sys
for folder in /run /tmp /var/tmp /dev/shm /var/lib/frr /var/lib/pve-cluster; do mount -t tmpfs tmpfs $folder; done
mkdir /run/upper /run/work /run/lock
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc
install -d -o frr -g frr /run/frr
ip link set lo up
sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0
sleep infinity &
echo $!
