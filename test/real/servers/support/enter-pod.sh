#!/bin/sh
# Runs a command with the folder in its first argument as the root. It must run in its own mount namespace.
# PROGRAM is the name of a program on the PATH that the container's image would provide.
# With OWN_HOST, a program that enters the namespaces of process 1 stays in that folder.
set -eu

root=$1
shift
[ -z "${OWN_HOST:-}" ] || mount --bind "$root" "$root"
for folder in /bin /dev /etc/alternatives /lib /lib64 /proc /usr; do
  [ -d "$folder" ] || continue
  mkdir -p "$root$folder"
  mount --rbind "$folder" "$root$folder"
done
touch "$root/image/$PROGRAM"
mount --bind "$(command -v "$PROGRAM")" "$root/image/$PROGRAM"
mount --rbind "$root/image" "$root/usr/local/bin"
if [ -n "${OWN_HOST:-}" ]; then
  exec >>"$root.log" 2>&1
  cd "$root"
  mkdir -p host/proc previous
  for folder in proc host/proc; do mount -t proc proc "$folder"; done
  PATH=$PATH:/usr/sbin pivot_root . previous
  PATH=/usr/local/bin:/usr/bin:/bin
  umount --lazy /previous
  exec "$@"
fi
PATH=/usr/local/bin:/usr/bin:/bin exec "$(PATH=$PATH:/usr/sbin command -v chroot)" "$root" "$@" >>"$root.log" 2>&1
