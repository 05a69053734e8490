#!/usr/bin/env bash
# Runs Talos nodes that are built from source, each in Linux namespaces of its own. See ../support/driver.ts.
# It only works inside sandbox.ts, whose network namespace is the nodes' router.
set -euo pipefail

run=${ORRERY_TALOS_SANDBOX:?start this driver with npm run test:real:talos}
# A variable that is left over in another shell must not change that shell's network.
if [[ $(readlink /proc/self/ns/net) != "$(cat "$run/network")" ]]; then
  echo "this process is not in the network namespace of $run" >&2
  exit 1
fi
node=$run/nodes/${2-}

# The arguments are those of `start`.
create() {
  local gateway
  if [[ $6 != "$(cat "$run/talos-version")" ]]; then
    echo "this driver only has Talos $(cat "$run/talos-version"), got $6" >&2
    exit 1
  fi
  for gateway in ${4//,/ }; do
    if [[ $gateway == *:* ]]; then
      ip address replace "$gateway/64" dev nodes nodad
    else
      ip address replace "$gateway/24" dev nodes
    fi
  done
  mkdir -p "$node"/{machine,opt,state,var}
  echo "$5" >"$node/schematic"
}

# machine.sh holds the lock while the node has power. The arguments are passed on to it.
power_on() {
  exec 9>"$node/power"
  flock --nonblock 9 || return 0
  rm -f "$node/machine/booted"
  setsid --fork "$(dirname "$0")/machine.sh" "$@" </dev/null >>"$run/logs/$1.log" 2>&1
  exec 9>&-
  until [[ -e $node/machine/booted ]]; do
    if flock --nonblock "$node/power" true; then
      tail "$run/logs/$1.log" >&2
      exit 1
    fi
    sleep 0.1
  done
}

power_off() {
  touch "$node/off"
  until flock --nonblock "$node/power" true; do
    # The cgroup does not exist between two boots.
    echo 1 2>/dev/null >"$run/cgroup/$1/cgroup.kill" || true
    sleep 0.1
  done
  rm "$node/off"
}

case ${1-} in
  describe) cat "$run/description.json" ;;
  start)
    [[ -d $node ]] || create "${@:2}"
    power_on "${@:2:4}"
    ;;
  stop) power_off "$2" ;;
  remove)
    if [[ -d $node ]]; then power_off "$2"; fi
    rm -rf --one-file-system "$node"
    ;;
  *)
    echo "usage: $0 describe | start <node> <MAC address> <addresses> <gateways> <schematic> <Talos version> | stop <node> | remove <node>" >&2
    exit 2
    ;;
esac
