#!/bin/sh
# Every 20 seconds, calls the functions in its arguments for each machine, and `release` for those that are being deleted.
# CLUSTER_KUBECONFIG is the path of the downstream cluster's kubeconfig. The pod runs last-copy.sh before this file.
set -u

child() { kubectl --kubeconfig "$CLUSTER_KUBECONFIG" --request-timeout=20s "$@"; }

# Prints a line for each object of the type $1 that matches the selector $3: the type, and the fields $2.
rows() { child get "$1" --all-namespaces --selector "${3-}" --output "jsonpath={range .items[*]}$1,$2{'\\n'}{end}"; }
has_type() { child get customresourcedefinitions "$1" --ignore-not-found --output name; }

# Prints the rest of the line of $1 that begins with $2.
rest_of() { printf '%s\n' "$1" | awk -v start="$2," 'index($0, start) == 1 { print substr($0, length(start) + 1) }'; }

# Reads what the loop has written on a machine's node, and fails without that node. It asks once in each round.
read_node() {
  [ -n "${marks+read}" ] ||
    marks=$(rows nodes '{.metadata.name},{.metadata.annotations.cluster-autoscaler\.kubernetes\.io/scale-down-disabled},{.metadata.annotations.orrery/last-copy};{.metadata.labels.topology\.kubernetes\.io/region},{.metadata.labels.topology\.kubernetes\.io/zone},{.metadata.annotations.proxmox\.sinextra\.dev/instance-id}')
  written=$(rest_of "$marks" "nodes,$node") && [ -n "$written" ]
}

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
  read_node || return
  [ -n "$host" ] && [ -n "$id" ] && [ "${written#*;}" != "$REGION,$found" ] || return 0
  child annotate node "$node" --overwrite "proxmox.sinextra.dev/instance-id=$id" >/dev/null &&
    child label node "$node" --overwrite "topology.kubernetes.io/region=$REGION" "topology.kubernetes.io/zone=$host" >/dev/null
}

# Cluster API neither drains nor deletes a machine with the annotation HOOK. Its value says why the machine waits.
mark() { kubectl annotate machines.cluster.x-k8s.io "$machine" --overwrite "$HOOK$1" >/dev/null; }

# Every node gets the hook, because a volume can be newer than the last round.
hold() {
  [ -z "$node" ] || [ -n "$held" ] || mark "=its volumes have not been checked yet"
}

nodes_if() { printf '%s\n' "$machines" | awk -F, "$1"' { printf "%s ", $6 }'; }

# Sets `reason` to why a machine must stay: empty if it is safe, or if ALLOWED names it. It asks once in each round.
judge() {
  reason=
  case " ${ALLOWED-} " in *" $machine "*) return 0 ;; esac
  [ -n "${unsafe+read}" ] || unsafe=$(unsafe_nodes "$(nodes_if 1)" "$(nodes_if '!/^,/')") || unsafe=unknown
  [ "$unsafe" != unknown ] && reason=$(rest_of "$unsafe" "$node")
}

# Keeps the autoscaler from choosing such a node, which it would drain before the hook acts. The second annotation
# distinguishes the loop's mark from that of a user.
protect() {
  [ -n "$node" ] || return 0
  read_node && judge || return
  case "${reason:+unsafe},${written%%;*}" in unsafe,,*) change='=true' ;; ,*,true) change=- ;; *) return 0 ;; esac
  child annotate node "$node" --overwrite "cluster-autoscaler.kubernetes.io/scale-down-disabled$change" "orrery/last-copy$change" >/dev/null
}

# Keeps the health check from deleting a failed node with an only copy. The node can return, but nothing undoes a deletion.
spare() {
  case "$skipped" in '' | orrery) ;; *) return 0 ;; esac
  wanted=
  if [ -n "$node" ] && [ "$ready" != True ]; then
    judge || return
    wanted=${reason:+orrery}
  fi
  [ "$wanted" != "$skipped" ] || return 0
  if [ -n "$wanted" ]; then change="=$wanted"; else change=-; fi
  kubectl annotate machines.cluster.x-k8s.io "$machine" --overwrite "cluster.x-k8s.io/skip-remediation$change" >/dev/null
}

# Lets the deletion of a machine continue, if it loses no data or ALLOWED names it. A failed request keeps the hook.
release() {
  [ -n "$held" ] || return 0
  if ! judge; then
    case " ${TRUSTED-} " in *" * "*) reason= ;; *) reason="its volumes are unknown, because the cluster does not answer" ;; esac
  fi
  if [ -z "$reason" ]; then mark -; elif [ "$reason" != "$held" ]; then mark "=$reason"; fi
}

# Sveltos keeps a profile in a cluster until its dependents are gone, and those wait for successors that conflict with it.
# A profile that leaves its objects behind needs no order, so it loses its dependencies when it is being removed.
# Sveltos writes them back, so this can take several rounds.
unblock() {
  type=clustersummaries.config.projectsveltos.io
  summary='{.metadata.deletionTimestamp},{.metadata.name},{.spec.clusterProfileSpec.stopMatchingBehavior},{.spec.clusterProfileSpec.dependsOn[*]}'
  kubectl get "$type" --output "jsonpath={range .items[*]}$summary{'\\n'}{end}" |
    while IFS=, read -r deleted name behavior needs; do
      if [ -n "$deleted" ] && [ "$behavior" = LeavePolicies ] && [ -n "$needs" ]; then
        kubectl patch "$type" "$name" --type merge --patch '{"spec":{"clusterProfileSpec":{"dependsOn":null}}}'
      fi
    done
}

fields='{.metadata.deletionTimestamp},{.metadata.name},{.metadata.uid},{.spec.infrastructureRef.name},{.spec.bootstrap.dataSecretName},{.status.nodeRef.name}'
fields=$fields',{.status.conditions[?(@.type=="Ready")].status},{.metadata.annotations.cluster\.x-k8s\.io/skip-remediation}'
fields="$fields,{.metadata.annotations.$(printf %s "$HOOK" | sed 's/\./\\./g')}"
trap exit TERM
while true; do
  # The pipe starts a subshell, so that no answer outlasts its round.
  machines=$(kubectl get machines.cluster.x-k8s.io --output "jsonpath={range .items[*]}$fields{'\\n'}{end}") &&
    printf '%s\n' "$machines" | while IFS=, read -r deleted machine uid vm secret node ready skipped held; do
      [ -n "$machine" ] || continue
      if [ -n "$deleted" ]; then tasks=release; else tasks=$*; fi
      for task in $tasks; do "$task" || echo "machine $machine: $task has failed, retrying"; done
    done
  [ -z "${SVELTOS-}" ] || unblock
  # The shell handles a signal during `wait`, but not during a command in the foreground.
  sleep 20 &
  wait
done
