#!/bin/sh
# Every 20 seconds, calls the functions in its arguments for each machine, and `release` for those that are being deleted.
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

# Cluster API neither drains nor deletes a machine with the annotation HOOK. Its value says why the machine waits.
mark() { kubectl annotate machines.cluster.x-k8s.io "$machine" --overwrite "$HOOK$1" >/dev/null; }

# Every node gets the hook, because a volume can be newer than the last round.
hold() {
  [ -z "$node" ] || [ -n "$held" ] || mark "=its volumes have not been checked yet"
}

# Prints the volumes that have no copy on a node that stays. Those of Rook's Ceph all count if its monitors would lose their
# quorum, or if the node has an OSD while another node's is missing or a pool has one copy.
only_copies() {
  volume='volume,{.metadata.name},{.metadata.deletionTimestamp},{.status.phase},{.spec.persistentVolumeReclaimPolicy},{.spec.claimRef.namespace}/{.spec.claimRef.name},{.spec.csi.driver},{.spec.csi.volumeHandle}'
  terms='.spec.nodeAffinity.required.nodeSelectorTerms[*]'
  volumes=$(child get persistentvolumes --output "jsonpath={range .items[*]}$volume,{$terms.matchExpressions[*].values[*]} {$terms.matchFields[*].values[*]}{'\\n'}{end}") || return
  replicas=
  case "$volumes" in *,driver.longhorn.io,*)
    replica='replica,{.spec.volumeName},{.spec.nodeID},{.spec.healthyAt},{.spec.failedAt}'
    replicas=$(child get replicas.longhorn.io --all-namespaces --output "jsonpath={range .items[*]}$replica{'\\n'}{end}") || return
    ;;
  esac
  ceph=
  case "$volumes" in *.csi.ceph.com,*)
    daemon='{.metadata.labels.app},{.spec.template.spec.nodeSelector.kubernetes\.io/hostname},{.status.readyReplicas}'
    ceph=$(child get deployments --all-namespaces --selector 'app in (rook-ceph-mon,rook-ceph-osd),!mon_canary' --output "jsonpath={range .items[*]}$daemon{'\\n'}{end}") || return
    ;;
  esac
  pools=
  case "$ceph" in *rook-ceph-osd,*)
    pools=$(child get cephblockpools.ceph.rook.io --all-namespaces --output "jsonpath={range .items[*]}pool,{.spec.replicated.size}{'\\n'}{end}") || return
    ;;
  esac
  leaving=$(printf '%s\n' "$machines" | awk -F, '$1 != "" { printf "%s ", $6 }')
  printf '%s\n' "$replicas" "$ceph" "$pools" "$volumes" | awk -F, -v node="$node" -v leaving="$leaving" '
    function has(list, word) { return word != "" && index(" " list " ", " " word " ") > 0 }
    $1 == "replica" && $4 != "" && $3 == node { here[$2] = 1 }
    $1 == "replica" && $4 != "" && $5 == "" && !has(leaving, $3) { elsewhere[$2] = 1 }
    $1 ~ /^rook-ceph-/ { all[$1]++; if ($2 == node) own[$1] = 1; else if (!($3 > 0) || has(leaving, $2)) missing[$1]++ }
    $1 == "pool" && $2 == 1 { single = 1 }
    $1 != "volume" { next }
    { mon = "rook-ceph-mon"; osd = "rook-ceph-osd" }
    { harms_ceph = (own[mon] && 2 * (missing[mon] + 1) >= all[mon]) || (own[osd] && (missing[osd] || single)) }
    $4 != "Bound" && ($5 != "Retain" || $3 != "" || ($4 == "Available" && $7 == "" && $2 !~ /^pvc-/)) { next }
    split($9, places, " ") > 1 && (has(ENVIRON["TRUSTED"], $7) || has(ENVIRON["TRUSTED"], "*")) { next }
    has($9, node) || (here[$8] && !elsewhere[$8]) || (harms_ceph && $7 ~ /\.csi\.ceph\.com$/) { printf "%s%s", comma, $4 == "Bound" ? $6 : $2; comma = ", " }'
}

is_allowed() { case " ${ALLOWED-} " in *" $machine "*) ;; *) return 1 ;; esac; }

# Keeps the health check from deleting a failed node with an only copy. The node can return, but nothing undoes a deletion.
spare() {
  case "$skipped" in '' | orrery) ;; *) return 0 ;; esac
  wanted=
  if [ -n "$node" ] && [ "$ready" != True ] && ! is_allowed; then
    copies=$(only_copies) || return
    wanted=${copies:+orrery}
  fi
  [ "$wanted" != "$skipped" ] || return 0
  if [ -n "$wanted" ]; then change="=$wanted"; else change=-; fi
  kubectl annotate machines.cluster.x-k8s.io "$machine" --overwrite "cluster.x-k8s.io/skip-remediation$change" >/dev/null
}

# Lets the deletion of a machine continue, if it loses no data or ALLOWED names it. A failed request keeps the hook.
release() {
  [ -n "$held" ] || return 0
  if is_allowed; then mark - && return; fi
  if copies=$(only_copies); then
    reason=${copies:+"it has the only copy of the volumes of $copies"}
  else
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
