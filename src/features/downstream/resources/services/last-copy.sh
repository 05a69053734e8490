#!/bin/sh
# The cautious form of src/operations/guards/volume-loss.ts. A node is safe only if each volume is unused, has a driver in
# REMOTE, is pinned to another node, or has a healthy replica on a ready node that stays. `up` decides all other cases.
# A file share also keeps the node of its server, unless that has a PVC. The caller defines `rows` and `has_type`.

storage() {
  rows nodes '{.metadata.name},{.metadata.labels.kubernetes\.io/hostname},{.status.conditions[?(@.type=="Ready")].status},{.status.addresses[*].address}' || return
  rows deployments '{.metadata.namespace},{.metadata.labels.app},{.spec.template.spec.nodeSelector.*}' 'app in (rook-ceph-mon,rook-ceph-osd)' || return
  longhorn=$(has_type replicas.longhorn.io) || return
  if [ -n "$longhorn" ]; then
    rows nodes.longhorn.io '{.metadata.name},{.status.diskStatus.*.diskUUID},{.status.diskStatus.*.conditions[?(@.type=="Ready")].status}' || return
    rows replicas.longhorn.io '{.spec.volumeName},{.spec.nodeID},{.spec.diskID},{.spec.active},{.spec.healthyAt},{.spec.failedAt}{.metadata.deletionTimestamp},{.spec.lastHealthyAt},{.spec.lastFailedAt}' || return
  fi
  volumes=$(rows persistentvolumes '{.metadata.name},{.status.phase},{.spec.persistentVolumeReclaimPolicy},{.spec.claimRef.namespace}/{.spec.claimRef.name},{.spec.csi.driver},{.spec.nodeAffinity..key} {.spec.nodeAffinity..operator} {.spec.nodeAffinity..values[*]},{.spec.nfs.server}{.spec.iscsi.iqn},{.spec.csi.volumeAttributes.clusterID},{.spec.csi.volumeHandle},{.spec.hostPath.path},{.spec.local.path},{.spec.nfs.server}{.spec.csi.volumeAttributes.server}{.spec.csi.volumeAttributes.source}') || return
  printf '%s\n' "$volumes"
  servers=$(printf '%s\n' "$volumes" | awk -F, '$13 != "" { printf "%s ", tolower($13) }')
  [ -n "$servers" ] || return 0
  services=$(rows services '{.metadata.namespace},{.metadata.name},{.spec.type},{.spec.clusterIP} {.spec.clusterIPs[*]} {.spec.externalIPs[*]} {.status.loadBalancer.ingress[*].ip},{.spec.selector}') || return
  printf '%s\n' "$services"
  # A list of all pods can exceed the loop's memory.
  for selector in $(printf '%s\n' "$services" | selectors_for "$servers"); do
    rows pods '{.metadata.namespace},{.spec.nodeName},{.spec.volumes[*].persistentVolumeClaim.claimName},{.metadata.labels}' "$selector" || return
  done
}

# Prints the selector of each Service whose name or address occurs in $1.
selectors_for() {
  awk -F, -v servers="$1" 'index($0, "{") {
    selector = substr($0, index($0, "{")); gsub("[{}\"]", "", selector); gsub(":", "=", selector)
    split($3 " " $5, hosts, " ")
    for (each in hosts) if (index(servers, hosts[each]) && !told[selector]++) print selector
  }'
}

# Prints a line `<node>,<reason>` for each node in $1 that is not safe. $2 has the nodes that are being deleted.
unsafe_nodes() {
  seen=$(storage) || return
  printf '%s\n' "$seen" | awk -F, -v nodes="$1" -v leaving="$2" '
    function has(list, word) { return word != "" && index(" " list " ", " " word " ") > 0 }
    function keep(node, data) { if (!told[node, data]++ && ++count[node] <= 5) kept[node] = kept[node] ", " data }
    function keep_all(data, each) { for (each in all) keep(all[each], data) }
    function trusts(driver) { return has(ENVIRON["TRUSTED"], driver) || has(ENVIRON["TRUSTED"], "*") }
    function host_of(server) {
      sub("^([a-z]+:)?//", "", server); sub("/.*", "", server); sub("^[[]", "", server); sub("].*", "", server)
      if (server !~ /:.*:/) sub("[.]?(:[0-9]+)?$", "", server)
      return tolower(server)
    }
    # Both are JSON objects, whose keys and values have no commas or quotes.
    function selects(selector, labels, pairs, each) {
      gsub("[{}]", "", selector)
      if (split(selector, pairs, ",") == 0) return 0
      for (each in pairs) if (!index(labels, pairs[each])) return 0
      return 1
    }
    function keep_server(host, data, driver, inside, found, short, service, pod, node) {
      inside = host ~ /\.(svc|pod)(\.|$)|^(localhost|127\.[0-9.]+|::1)$/
      short = host; sub("[.].*", "", short)
      for (node in addresses) if (has(addresses[node], host) || short == node) { found = 1; keep(node, data) }
      for (service in selector_of) {
        if (!has(service_hosts[service], host) && !index("." host ".", "." service ".svc.")) continue
        inside = 1
        for (pod = 1; pod <= pods; pod++)
          if (pod_space[pod] == service_space[service] && selects(selector_of[service], pod_labels[pod])) {
            found = 1
            if (!has_claim[pod]) keep(pod_node[pod], data)
          }
      }
      if (inside && !found && !trusts(driver)) keep_all(data " (driver " driver ")")
    }
    BEGIN { split(nodes, all, " "); for (each in all) named[all[each]] = all[each] }
    $1 == "nodes" { named[$2] = $2; if ($3 != "") named[$3] = $2; stays[$2] = $4 == "True" && !has(leaving, $2); addresses[$2] = $5 }
    { json = index($0, "{") ? substr($0, index($0, "{")) : "" }
    $1 == "services" && $4 != "ExternalName" {
      id = $3 "." $2; selector_of[id] = json; service_space[id] = $2; service_hosts[id] = $3 " " id " " $5
    }
    $1 == "pods" && $3 != "" { pod_space[++pods] = $2; pod_node[pods] = $3; has_claim[pods] = $4 != ""; pod_labels[pods] = json }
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
    $3 == "Released" && $4 == "Delete" { next }
    $13 != "" && $6 ~ /^((nfs|smb)\.csi\.k8s\.io)?$/ { share[++shares] = data; share_host[shares] = host_of($13); share_driver[shares] = $6 != "" ? $6 : "nfs" }
    $8 != "" || has(ENVIRON["REMOTE"], driver) { next }
    driver == "driver.longhorn.io" && ($10 in label) { label[$10] = data; next }
    driver ~ /\.csi\.ceph\.com$/ && rook[$9, "rook-ceph-mon"] && rook[$9, "rook-ceph-osd"] { next }
    split($7, pin, " ") == 3 && pin[2] == "In" && ((pin[3] in named) || pin[1] == "kubernetes.io/hostname") {
      if (pin[3] in named) keep(named[pin[3]], data)
      next
    }
    # Trust does not cover a volume whose affinity can select a single node.
    $7 ~ /[^ ]/ || !trusts(driver) { keep_all(data " (driver " driver ")") }
    END {
      for (each = 1; each <= shares; each++) keep_server(share_host[each], share[each], share_driver[each])
      for (each = 1; each <= replicas; each++)
        if (good[volume[each]] + 0 == good[volume[each], place[each]] + 0) keep(place[each], label[volume[each]])
      for (node in kept) print node ",it can have the only copy of the volumes of " substr(kept[node], 3) (count[node] > 5 ? " and others" : "")
    }'
}
