/**
 * When a change of an add-on takes effect, for `docs/reference/add-ons.md`. It covers every setting of the storage add-ons. For
 * other add-ons, it only covers settings that their software stores, because all other settings end up in objects that
 * Kubernetes updates.
 *
 * Sources, in addition to those of the checks in `remaining`:
 * - github.com/longhorn/longhorn-manager, v1.12.1: controller (kubernetes_configmap_controller.go,
 * setting_controller.go, instance_manager_controller.go, node_controller.go), datastore/longhorn.go
 * - github.com/rook/rook, v1.20.6: Documentation/CRDs/Cluster/ceph-cluster-crd.md (`cephConfig`, `muteHealthWarning`),
 *   pkg/operator/ceph/cluster/mon/health.go, pkg/daemon/ceph/client/pool.go
 * - github.com/openebs/dynamic-localpv-provisioner: deploy/helm/charts/templates/hostpath-class.yaml
 * - github.com/harvester/charts, release: charts/harvester-csi-driver/templates/daemonset.yaml
 * - github.com/minio/minio: helm/minio/templates/_helper_create_bucket.txt
 * - github.com/cilium/cilium: pkg/mtu/endpoint_updater.go
 * - github.com/cilium/charts, 1.20.0: templates/cilium-envoy, files/cilium-envoy; docs.cilium.io: network/lb-ipam
 * - github.com/istio/istio, release-1.31: manifests/charts/istio-cni/templates
 * - github.com/envoyproxy/gateway, v1.9.0: internal/infrastructure/kubernetes/proxy/resource_provider.go
 * - github.com/external-secrets/external-secrets, 2.9.0: pkg/controllers/externalsecret (`shouldRefresh`)
 * - github.com/hashicorp/vault-k8s, v1.7.2: agent-inject/agent/annotations.go
 * - github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/phase_lifecycle.go
 * - github.com/projectcapsule/capsule, v0.14.0: internal/webhook/namespace/validation/prefix.go
 * - github.com/projectsveltos/classifier, 9f3b63b: controllers/classifier_deployer.go (`getCurrentHash`)
 * - github.com/zitadel/zitadel: cmd/setup/config_change.go
 * - github.com/kubernetes-sigs/external-dns, v0.21.0: plan/plan.go (`filterRecordsForPlan`)
 *
 * Derived values in ConfigMaps restart the pods of Argo CD, Cilium, cloudflared, CoreDNS, Grafana and Zitadel, through
 * a checksum in their charts. capsule-proxy watches its certificate, and Reloader restarts argocd-agent for a new one.
 */

/** Effect of a change, in the words of the manual. */
export const addonTimings = {
  immediately: "during `up`",
  listed: "only new objects get it; `up` lists the others",
  later: "later; `up` lists the step",
  refused: "`up` refuses it",
  warned: "**only new objects get it; `up` warns once, with the steps**",
  delayed: "**later, and Orrery does not list it**",
  unobserved: "**only new objects get it, and Orrery does not list the others**",
} as const;

interface AddonTiming {
  /** Keys below `settings`. @default none: the entry describes `derived` */
  settings?: readonly string[];
  /** A value that Orrery derives from the cluster. */
  derived?: string;
  change: keyof typeof addonTimings;
  /** Details of the change. @default none */
  note?: string;
  /** Result of removing the key or the value. @default it is a change to the default */
  removal?: string;
}

type Details = Pick<AddonTiming, "note" | "removal">;

const keys = (names: string, change: AddonTiming["change"], details: Details = {}): AddonTiming => ({
  settings: names.split(" "),
  change,
  ...details,
});
const derived = (what: string, change: AddonTiming["change"], details: Details = {}): AddonTiming => ({
  derived: what,
  change,
  ...details,
});

const retain = { note: "`Retain` also applies to existing volumes", removal: "existing volumes keep `Retain`" };
const defaultClass = { note: "bound PVCs keep their class" };
const keptBucket = { removal: "the bucket stays" };
const keptClass = { removal: "the PVCs keep their class, which is not listed" };
const databaseSize = { note: "if the class can expand volumes; otherwise, `up` lists them. A smaller size is refused" };
const dnsDomains = [
  keys("domains", "immediately", {
    note: "also for the cluster's domain, which is its default",
    removal: "`up` names the previous domain, whose records you must delete at the DNS provider",
  }),
];

const ownedRecords = [
  ...dnsDomains,
  keys("ownerId", "unobserved", { note: "delete the records of the previous owner at the DNS provider" }),
];

export const timingsByAddon: Readonly<Record<string, readonly AddonTiming[]>> = {
  capsule: [keys("forceTenantPrefix", "unobserved", { note: "existing namespaces keep their names" })],
  "cert-manager": [
    keys("acme.server", "listed", { note: "[renew them](../traffic.md#change-the-acme-server)" }),
    keys("acme.solver vault", "delayed", {
      note: "when a certificate is renewed",
      removal: "without their issuer, certificates stay in use, and expire",
    }),
  ],
  cilium: [
    derived("the MTU", "immediately", { note: "from Cilium 1.17 on, also for running pods" }),
    derived("the load-balancer ranges", "immediately", {
      note: "Services that request no fixed address can get another one",
    }),
    derived("a new address family", "unobserved", {
      note: "[recreate the pods](../networks.md#add-an-address-family)",
    }),
  ],
  "cluster-api-operator": [keys("infrastructure", "immediately", { removal: "the provider's CRDs stay" })],
  "envoy-gateway": [
    derived("a new address family", "immediately", {
      note: "**after you add IPv4, [recreate the Services of the gateways](../networks.md#add-an-address-family)**",
    }),
  ],
  "external-dns-cloudflare": ownedRecords,
  "external-dns-pihole": dnsDomains,
  "external-dns-powerdns": ownedRecords,
  "external-secrets": [
    keys("infisical vault", "delayed", {
      note: "at the next refresh of each ExternalSecret, so never with `refreshPolicy: CreatedOnce`",
      removal: "the Secrets keep their last values",
    }),
  ],
  flux: [keys("imageAutomation", "immediately", { removal: "the CRDs and their objects stay" })],
  "harvester-csi": [
    keys("hostStorageClass", "listed", { note: "as far back as the revisions of the driver's DaemonSet go" }),
    keys("replicas", "immediately"),
  ],
  "istio-cni": [
    derived("IPv6", "delayed", {
      note: "when its pods restart, which is part of [adding the family](../networks.md#add-an-address-family)",
    }),
  ],
  "kube-prometheus-stack": [
    keys("storageGiB", "refused", { note: "until you have enlarged the PVCs. With a smaller size, `up` lists them" }),
    keys("storageClass", "listed", { note: "refused if Grafana has a PVC", ...keptClass }),
  ],
  longhorn: [
    keys("dataPath", "refused"),
    keys("copies", "listed", { note: "its default follows the number of nodes" }),
    keys("defaultClass", "immediately", defaultClass),
    keys("reclaimPolicy", "immediately", retain),
    derived("the drain policy, and the setting for the autoscaler", "immediately"),
    derived("the tolerations of the pods that Longhorn creates", "later", {
      note: "at Longhorn's next hourly retry with all volumes detached",
    }),
  ],
  minio: [
    keys("servers drivesPerServer storageClass", "refused"),
    keys("driveGiB", "refused", {
      note: "if it is smaller; with several servers, also until you have enlarged the PVCs",
    }),
    keys("buckets", "immediately", keptBucket),
    keys("gateway host", "immediately"),
  ],
  openbao: [
    keys("storageGiB storageClass", "refused", { note: "the refusal has the steps to enlarge the volumes" }),
    keys("host issuer", "later", { note: "a server reads its certificate when it starts" }),
    keys("selfSetUp.clusters selfSetUp.domains", "warned", {
      note: "only the first start uses them, and the cluster's domain that is their default",
      removal: "the roles stay",
    }),
  ],
  "openbao-injector": [
    keys("url mount namespace authority privateAuthority", "unobserved", {
      note: "recreate the pods that have an injected agent",
    }),
  ],
  openebs: [
    keys("path", "refused"),
    keys("storageClass", "immediately", { note: "existing PVCs keep the previous name, and keep working" }),
    keys("defaultClass", "immediately", defaultClass),
    keys("reclaimPolicy", "immediately", retain),
  ],
  powerdns: [
    keys("zones", "immediately", { removal: "the zone stays" }),
    keys("nameserver", "unobserved", { note: "existing zones keep their NS records" }),
    keys("storageClass", "listed", keptClass),
    keys("storageGiB", "immediately", databaseSize),
    derived("a new address family", "unobserved", { note: "like all pods, the servers get it when you restart them" }),
  ],
  "proxmox-csi": [
    keys("url insecure tokenId authority", "immediately"),
    keys("region", "refused"),
    keys("storageClasses[].name", "immediately", { removal: "the volumes of the class stay, but cannot grow" }),
    keys("storageClasses[].default", "immediately", defaultClass),
    keys("storageClasses[].reclaimPolicy", "immediately", retain),
    keys("storageClasses[].storage storageClasses[].filesystem storageClasses[].ssd storageClasses[].cache", "listed"),
  ],
  "rook-ceph": [derived("the replicas and tolerations of the CSI drivers", "immediately")],
  "rook-ceph-cluster": [
    keys("disks onControlPlanes", "immediately", {
      note: "Rook searches for disks",
      removal: "the OSDs keep running, and `up` lists those of deselected disks",
    }),
    derived("a new disk that `disks` already selects", "later", { note: "when Rook's operator restarts" }),
    keys("blockPools[].name", "immediately", { removal: "refused while the pool has volumes" }),
    keys("blockPools[].copies", "immediately", { note: "Ceph copies or drops data in the background" }),
    keys("blockPools[].default", "immediately", defaultClass),
    keys("blockPools[].reclaimPolicy", "immediately", retain),
    keys("fileSystem", "immediately", { removal: "refused while it has volumes" }),
    keys("snapshots", "immediately", { removal: "existing snapshots stay" }),
    keys("encrypted", "listed", { removal: "encrypted OSDs stay encrypted" }),
    derived("the number of monitors and managers, and their tolerations", "immediately", {
      note: "Rook does not go from two monitors to one",
    }),
    derived("the default size of pools, and the warning about a single copy", "listed", {
      note: "the pool `.mgr` keeps its size; **it is only listed while Ceph warns about a single copy**",
    }),
  ],
  seaweedfs: [
    keys("storageGiB", "immediately", { note: "if the class can enlarge volumes" }),
    keys("storageClass", "refused"),
    keys("buckets", "immediately", keptBucket),
    keys("gateway host", "immediately"),
  ],
  "snapshot-controller": [
    keys("replicas classes[].name classes[].default", "immediately"),
    keys("classes[].deletionPolicy", "listed", { removal: "existing snapshots keep `Retain`" }),
    keys("classes[].driver classes[].parameters", "immediately", {
      note: "they only say how the next snapshot is taken",
    }),
  ],
  sveltos: [
    keys("agentless", "unobserved", {
      note: "set it before the first `up`: existing clusters only get their new agent with an upgrade of Sveltos, and the previous one stays",
    }),
  ],
  zitadel: [
    keys("host", "immediately", { note: "Zitadel's setup job applies it" }),
    keys("database.storageClass", "listed", keptClass),
    keys("database.storageGiB", "immediately", databaseSize),
  ],
};
