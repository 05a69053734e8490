#!/bin/sh
# Runs a command with the folder in its first argument as the root. It must run in its own mount namespace.
# PROGRAM is the name of a program on the PATH that the container's image would provide.
set -eu

root=$1
shift
for folder in /bin /dev /etc/alternatives /lib /lib64 /proc /usr; do
  [ -d "$folder" ] || continue
  mkdir -p "$root$folder"
  mount --rbind "$folder" "$root$folder"
done
touch "$root/image/$PROGRAM"
mount --bind "$(command -v "$PROGRAM")" "$root/image/$PROGRAM"
mount --rbind "$root/image" "$root/usr/local/bin"
PATH=/usr/local/bin:/usr/bin:/bin exec "$(PATH=$PATH:/usr/sbin command -v chroot)" "$root" "$@" >>"$root.log" 2>&1
