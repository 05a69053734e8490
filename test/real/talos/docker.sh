#!/usr/bin/env bash
# Runs Talos nodes for `npm run test:real:talos` in Docker, with the official image. See support/driver.ts.
# Source of the container's settings: github.com/siderolabs/talos, v1.13.9: pkg/provision/providers/docker/node.go.
set -euo pipefail

image=ghcr.io/siderolabs/talos:${7-}
network=orrery-talos
container=orrery-${2-}

# The arguments are the node's name, MAC address, addresses and gateways.
create() {
  local subnets=() options=() gateway address path
  for gateway in ${4//,/ }; do
    if [[ $gateway == *:* ]]; then
      subnets+=(--ipv6 --subnet "${gateway%::*}::/64" --gateway "$gateway")
    else
      subnets+=(--subnet "${gateway%.*}.0/24" --gateway "$gateway")
    fi
  done
  docker network inspect "$network" >/dev/null 2>&1 || docker network create "${subnets[@]}" "$network"

  for address in ${3//,/ }; do
    if [[ $address == *:* ]]; then options+=(--ip6 "${address%/*}"); else options+=(--ip "${address%/*}"); fi
  done
  # If /sys/kernel/security exists, Talos mounts it into the kubelet's /sys. In a container, that mount propagates back, so
  # each start of the kubelet doubles the mounts, until containerd stalls. An empty /sys/kernel hides the folder.
  for path in /run /system /tmp /sys/kernel; do options+=(--mount "type=tmpfs,destination=$path"); done
  for path in /var /system/state /etc/cni /etc/kubernetes /usr/libexec/kubernetes /opt; do
    options+=(--mount "type=volume,destination=$path")
  done
  docker create --name "$container" --hostname "$1" --network "$network" --mac-address "$2" "${options[@]}" \
    --env PLATFORM=container --privileged --security-opt seccomp=unconfined --read-only \
    --sysctl net.ipv6.conf.all.disable_ipv6=0 "$image"
}

exists() { docker container inspect "$container" >/dev/null 2>&1; }

case ${1-} in
  describe)
    docker info >/dev/null
    echo '{ "kubernetes": ["1.35.12", "1.36.8"], "canReboot": false, "machine": { "dnsServers": ["1.1.1.1"] } }'
    ;;
  start)
    exists || create "${@:2}"
    docker start "$container"
    ;;
  stop) docker stop --signal KILL "$container" ;;
  remove)
    if exists; then docker rm --force --volumes "$container"; fi
    if [[ -z $(docker ps --all --quiet --filter "network=$network") ]]; then docker network rm --force "$network"; fi
    ;;
  *)
    echo "usage: $0 describe | start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> | stop <node> | remove <node>" >&2
    exit 2
    ;;
esac
