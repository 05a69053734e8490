#!/bin/sh
# The cautious form of operations/guards/volume-loss.ts. A node is safe only if each volume is unused, has a driver in
# REMOTE, is pinned to another node, or has a healthy replica on a ready node that stays. `up` decides all other cases.
# The caller defines `rows` and `has_type`.

storage() {
  rows nodes '{.metadata.name},{.metadata.labels.kubernetes\.io/hostname},{.status.conditions[?(@.type=="Ready")].status}' || return
  rows deployments '{.metadata.namespace},{.metadata.labels.app},{.spec.template.spec.nodeSelector.*}' 'app in (rook-ceph-mon,rook-ceph-osd)' || return
  longhorn=$(has_type replicas.longhorn.io) || return
  if [ -n "$longhorn" ]; then
    rows nodes.longhorn.io '{.metadata.name},{.status.diskStatus.*.diskUUID},{.status.diskStatus.*.conditions[?(@.type=="Ready")].status}' || return
    rows replicas.longhorn.io '{.spec.volumeName},{.spec.nodeID},{.spec.diskID},{.spec.active},{.spec.healthyAt},{.spec.failedAt}{.metadata.deletionTimestamp},{.spec.lastHealthyAt},{.spec.lastFailedAt}' || return
  fi
  rows persistentvolumes '{.metadata.name},{.status.phase},{.spec.persistentVolumeReclaimPolicy},{.spec.claimRef.namespace}/{.spec.claimRef.name},{.spec.csi.driver},{.spec.nodeAffinity..key} {.spec.nodeAffinity..operator} {.spec.nodeAffinity..values[*]},{.spec.nfs.server}{.spec.iscsi.iqn},{.spec.csi.volumeAttributes.clusterID},{.spec.csi.volumeHandle},{.spec.hostPath.path},{.spec.local.path}'
}

# Prints a line `<node>,<reason>` for each node in $1 that is not safe. $2 has the nodes that are being deleted.
unsafe_nodes() {
  seen=$(storage) || return
  printf '%s\n' "$seen" | awk -F, -v nodes="$1" -v leaving="$2" '
    function has(list, word) { return word != "" && index(" " list " ", " " word " ") > 0 }
    function keep(node, data) { if (!told[node, data]++ && ++count[node] <= 5) kept[node] = kept[node] ", " data }
    function keep_all(data, each) { for (each in all) keep(all[each], data) }
    BEGIN { split(nodes, all, " "); for (each in all) named[all[each]] = all[each] }
    $1 == "nodes" { named[$2] = $2; if ($3 != "") named[$3] = $2; stays[$2] = $4 == "True" && !has(leaving, $2) }
    $1 == "deployments" && $3 ~ /^rook-ceph-(mon|osd)$/ {
      rook[$2, $3] = 1
      if ($4 in named) keep(named[$4], "Ceph"); else if ($4 != "") keep_all("Ceph")
    }
    $1 == "nodes.longhorn.io" && stays[$2] && split($3, ids, " ") == gsub(/True/, "", $4) { disks[$2] = $3 }
    $1 == "replicas.longhorn.io" {
      label[$2] = $2; volume[++replicas] = $2; place[replicas] = $3
      if (has(disks[$3], $4) && $5 == "true" && $6 != "" && $7 == "" && ($9 == "" || $8 > $9)) { good[$2]++; good[$2, $3]++ }
    }
    $1 != "persistentvolumes" { next }
    { data = $3 == "Bound" ? $5 : $2; driver = $6 != "" ? $6 : $11 != "" ? "hostPath" : $12 != "" ? "local" : "unknown" }
    ($3 == "Released" && $4 == "Delete") || $8 != "" || has(ENVIRON["REMOTE"], driver) { next }
    driver == "driver.longhorn.io" && ($10 in label) { label[$10] = data; next }
    driver ~ /\.csi\.ceph\.com$/ && rook[$9, "rook-ceph-mon"] && rook[$9, "rook-ceph-osd"] { next }
    split($7, pin, " ") == 3 && pin[2] == "In" && ((pin[3] in named) || pin[1] == "kubernetes.io/hostname") {
      if (pin[3] in named) keep(named[pin[3]], data)
      next
    }
    # Trust does not cover a volume whose affinity can select a single node.
    $7 ~ /[^ ]/ || !(has(ENVIRON["TRUSTED"], driver) || has(ENVIRON["TRUSTED"], "*")) { keep_all(data " (driver " driver ")") }
    END {
      for (each = 1; each <= replicas; each++)
        if (good[volume[each]] + 0 == good[volume[each], place[each]] + 0) keep(place[each], label[volume[each]])
      for (node in kept) print node ",it can have the only copy of the volumes of " substr(kept[node], 3) (count[node] > 5 ? " and others" : "")
    }'
}
