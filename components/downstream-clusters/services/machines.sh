#!/bin/sh
# Every 20 seconds, calls the function in its argument for each machine that is not being deleted.
# CLUSTER_KUBECONFIG is the path of the downstream cluster's kubeconfig.
set -u

child() { kubectl --kubeconfig "$CLUSTER_KUBECONFIG" --request-timeout=20s "$@"; }

# Harvester: creates the job that configures a machine from the template JOB, and later gives its node the provider ID.
configure() {
  [ -z "$node" ] && [ -n "$secret" ] || return 0
  found=$(kubectl get harvestermachines "$vm" --output 'jsonpath={.status.allocatedIPAddress},{.spec.providerID}') || return
  address=${found%%,*} id=${found#*,}
  case "$address" in '' | *[!0-9.]*) return 0 ;; esac
  if [ -n "$id" ] && child get node "$machine" >/dev/null 2>&1; then
    child patch node "$machine" --type merge --patch "{\"spec\":{\"providerID\":\"$id\"}}"
  elif ! kubectl get job "configure-$uid" >/dev/null 2>&1; then
    printf %s "$JOB" | sed "s/@uid@/$uid/g; s/@machine@/$machine/g; s/@secret@/$secret/g; s/@address@/$address/g" |
      kubectl create --filename -
  fi
}

# Proxmox VE: labels a node with REGION, and with its host as the zone. An annotation has the ID of its VM.
label() {
  [ -n "$node" ] || return 0
  found=$(kubectl get proxmoxmachines "$vm" --output 'jsonpath={.status.proxmoxNode},{.spec.virtualMachineID}') || return
  host=${found%%,*} id=${found#*,}
  [ -z "$id" ] || child annotate node "$node" --overwrite "proxmox.sinextra.dev/instance-id=$id" >/dev/null || return
  [ -z "$host" ] ||
    child label node "$node" --overwrite "topology.kubernetes.io/region=$REGION" "topology.kubernetes.io/zone=$host" >/dev/null
}

fields='{.metadata.deletionTimestamp},{.metadata.name},{.metadata.uid},{.spec.infrastructureRef.name},{.spec.bootstrap.dataSecretName},{.status.nodeRef.name}'
trap exit TERM
while true; do
  kubectl get machines.cluster.x-k8s.io --output "jsonpath={range .items[*]}$fields{'\\n'}{end}" |
    while IFS=, read -r deleted machine uid vm secret node; do
      [ -n "$deleted" ] || "$1" || echo "machine $machine: failed, retrying"
    done
  # The shell handles a signal during `wait`, but not during a command in the foreground.
  sleep 20 &
  wait
done
