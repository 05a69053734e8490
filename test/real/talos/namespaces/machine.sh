#!/usr/bin/env bash
# Stands in for the hardware of a node, and boots Talos again until it powers off. Each boot gets new namespaces, so that
# links, routes and BPF programs are gone as after a real reboot.
# The arguments are the node's name, MAC address, addresses and gateways.
set -euo pipefail

name=$1
run=$ORRERY_TALOS_SANDBOX
node=$run/nodes/$name
cgroup=$run/cgroup/$name
link=v${2//:/}

# On a VM, Talos would get these addresses from cloud-init.
connect() {
  local address gateway
  ip netns add "$name"
  ip link add "$link" master nodes up type veth peer name eth0 address "$2" netns "$name"
  ip -n "$name" link set lo up
  ip -n "$name" link set eth0 up
  for address in ${3//,/ }; do
    if [[ $address == *:* ]]; then
      ip -n "$name" address add "$address" dev eth0 nodad
    else
      ip -n "$name" address add "$address" dev eth0
    fi
  done
  for gateway in ${4//,/ }; do ip -n "$name" route add default via "$gateway"; done
}

disconnect() {
  ip link delete "$link"
  ip netns delete "$name"
  until grep -qx 'populated 0' "$cgroup/cgroup.events"; do sleep 0.1; done
  find "$cgroup" -depth -type d -delete
}

# Does what a reset has asked for. A request without labels wipes the whole disk.
wipe() {
  if [[ $1 == *STATE* || $1 != *label* ]]; then find "$node/state" -mindepth 1 -delete; fi
  if [[ $1 == *EPHEMERAL* || $1 != *label* ]]; then find "$node/var" "$node/opt" -xdev -mindepth 1 -delete; fi
}

until [[ -e $node/off ]]; do
  echo "== boot at $(date --iso-8601=seconds)"
  connect "$@"
  mkdir "$cgroup"
  status=0
  (
    echo "$BASHPID" >"$cgroup/cgroup.procs"
    exec nsenter --net="/run/netns/$name" unshare --cgroup --ipc --mount --pid --uts --kill-child "$(dirname "$0")/boot.sh" "$name"
  ) 9>&- || status=$?
  disconnect

  if [[ -e $node/machine/installer ]]; then
    grep -oP 'installer/\K[0-9a-f]{64}' "$node/machine/installer" >"$node/schematic"
    rm "$node/machine/installer"
  fi
  if [[ -e $node/machine/reset ]]; then
    request=$(cat "$node/machine/reset")
    rm "$node/machine/reset"
    wipe "$request"
    [[ $request == *reboot:*true* ]] || break
  else
    # The kernel ends a PID namespace with SIGHUP for a reboot, and with SIGINT for a power-off.
    ((status == 128 + 1)) || break
  fi
done
