import { z } from "zod";
import { type ClusterView, defineAddon, type Finding, type Problem, secretPlaceholder } from "../addons/addon.ts";
import { classProblems, storageClass as storageClassOf } from "../addons/common-needs.ts";
import { controlPlaneToleration, tolerationsOf } from "../addons/placement.ts";
import { reclaimPolicyCheck, type StorageClass } from "../addons/reclaim-policy.ts";
import { pemCertificate } from "../config/certificate.ts";
import { tokenIdProblems } from "../config/token-id.ts";
import { objectName } from "../config/values.ts";
import type { VolumeObject } from "../operations/clients/objects.ts";
import { claimLabel } from "../operations/clients/persistent-volumes.ts";
import { sha256 } from "../util/checksums.ts";

const drivers = ["csi.proxmox.sinextra.dev"];

const storageClass = z.strictObject({
  /** Name of the storage class. */
  name: objectName,
  /** Proxmox storage for the disks. */
  storage: z.string().min(1),
  /** Marks the class as the default. @default false */
  default: z.boolean().default(false),
  /** File system of new volumes. @default ext4 */
  filesystem: z.enum(["ext4", "xfs"]).default("ext4"),
  /** Reclaim policy for disks whose PVC is deleted. `Retain` also applies to existing volumes. @default Delete */
  reclaimPolicy: z.enum(["Delete", "Retain"]).default("Delete"),
  /** Presents the disk as an SSD. @default true */
  ssd: z.boolean().default(true),
  /** Cache mode in Proxmox. @default none */
  cache: z.enum(["none", "directsync", "writethrough", "writeback"]).default("none"),
});

const settings = z.strictObject({
  /** URL of the Proxmox API, as seen from pods: `https://pve01.example.net:8006/api2/json`. */
  url: z.url({ protocol: /^https$/ }),
  /** Skips verification of the API's certificate. @default false */
  insecure: z.boolean().default(false),
  /** CA certificate of the API in PEM: `/etc/pve/pve-root-ca.pem` of any host. @default a public CA */
  authority: pemCertificate.optional(),
  /**
   * ID of the API token, whose secret is `orrery:proxmoxCsiToken`. With `existingSecrets`, create it yourself: it needs `VM.Audit`
   * and `VM.Config.Disk` on the pool, and `Datastore.Allocate`, `Datastore.AllocateSpace` and `Datastore.Audit` on each storage.
   * @default kubernetes-csi@pve!csi
   */
  tokenId: z
    .string()
    .regex(/^[^!@\s]+@[^!@\s]+![^!@\s]+$/, 'a token such as "kubernetes-csi@pve!csi"')
    .default("kubernetes-csi@pve!csi"),
  /** Topology region, which identifies the Proxmox cluster. @default proxmox */
  region: z.string().default("proxmox"),
  /** Storage classes to create. */
  storageClasses: z.array(storageClass).min(1),
});

const regionLabel = "topology.kubernetes.io/region";

const noHosts: Problem = {
  path: "",
  message: "requires VMs with a known host, and the cluster has none",
  hint: "use longhorn, rook-ceph-cluster or openebs",
};

const configSecret = "proxmox-csi-plugin";

const authorityMap = { name: "proxmox-authority", namespace: "csi-proxmox" };

/**
 * Mounts the CA certificate into /etc/ssl/certs, where Go trusts every file, because the plugin has no setting for a
 * CA.
 */
const trustedAuthority = {
  extraVolumes: [{ name: "authority", configMap: { name: authorityMap.name } }],
  extraVolumeMounts: [{ name: "authority", mountPath: "/etc/ssl/certs/proxmox.crt", subPath: "proxmox.crt" }],
};

/** Adds `/api2/json` to a URL without a path. Unlike the other clients of Proxmox VE, the plugin does not add it. */
function withApiPath(url: string): string {
  return new URL(url).pathname === "/" ? new URL("/api2/json", url).href : url;
}

export default defineAddon({
  description: "persistent volumes as disks on Proxmox storages",
  tested: "process",
  sources: [
    "https://github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: charts/proxmox-csi-plugin 0.5.9, docs/install.md, docs/options-node.md, pkg/csi/node.go: nodes without region and zone are refused",
    // src/operations/gate/disk-gate.ts explains why nodes are drained before their disks change.
    "https://github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/utils.go: volumes take the first free interface from scsi1 on; pkg/config/config.go: they belong to VM ID 9999",
  ],
  chart: { repository: "oci://ghcr.io/sergelogvinov/charts", name: "proxmox-csi-plugin", version: "0.5.17" },
  // The node plugin mounts disks for all pods.
  namespace: { name: "csi-proxmox", podSecurity: "privileged" },
  movable: true,
  settings,
  example: {
    url: "https://pve01.example.net:8006/api2/json",
    storageClasses: [{ name: "fast", storage: "rbd-vm" }],
  },
  warnings: (_, { url }) =>
    /\/api2\/json\/?$/.test(withApiPath(url))
      ? []
      : [`settings.url: does not end with /api2/json, the path of the API; write ${new URL(url).origin}/api2/json`],
  hazards: (_, { tokenId }) => tokenIdProblems("tokenId", tokenId),
  check: ({ nodes, clusterApi }, { storageClasses }) => [
    // A downstream cluster needs no known hosts here, because the management cluster labels its nodes.
    ...(clusterApi || nodes.some(({ vm }) => vm) ? [] : [noHosts]),
    ...classProblems("storageClasses", storageClasses),
  ],
  values: (facts, { region, ...chosen }) => ({
    // Without this name, the chart adds the release name as a prefix.
    fullnameOverride: "proxmox-csi-plugin",
    existingConfigSecret: configSecret,
    existingConfigSecretKey: "config.yaml",
    ...(chosen.authority ? trustedAuthority : {}),
    // This checksum restarts the plugin, which only reads the certificate when it starts.
    ...(chosen.authority ? { controller: { podAnnotations: { "checksum/authority": sha256(chosen.authority) } } } : {}),
    // The controller runs on the control planes, because every firewall allows them to reach the Proxmox API.
    nodeSelector: { [controlPlaneToleration.key]: "" },
    tolerations: [controlPlaneToleration],
    node: {
      plugin: { resources: { requests: { cpu: "10m", memory: "32Mi" } } },
      // Nodes without a known host cannot attach disks, and the plugin would fail there. Nodes with one get the plugin
      // regardless of their taints.
      nodeSelector: { [regionLabel]: region },
      tolerations: tolerationsOf(facts.nodes),
    },
    storageClass: chosen.storageClasses.map((entry) => ({
      name: entry.name,
      storage: entry.storage,
      fstype: entry.filesystem,
      reclaimPolicy: entry.reclaimPolicy,
      cache: entry.cache,
      ssd: entry.ssd,
      ...(entry.default ? { annotations: { "storageclass.kubernetes.io/is-default-class": "true" } } : {}),
    })),
  }),
  objectsBefore: (_, { authority }) =>
    authority
      ? [{ apiVersion: "v1", kind: "ConfigMap", metadata: authorityMap, data: { "proxmox.crt": authority } }]
      : [],
  provides: (_, { storageClasses }) => [
    ...new Set(storageClasses.flatMap((entry) => storageClassOf(entry.name, entry.default))),
  ],
  providesWith: { "default-storage-class": "storageClasses[0].default" },
  fixedSettings: {
    region: {
      value: ["node", "nodeSelector", regionLabel],
      reason: "existing volumes can only be used in their region",
    },
  },
  volumeDrivers: drivers,
  remaining: [reclaimPolicyCheck(drivers), parameterCheck],
  workloads: () => [
    { kind: "Deployment", name: "proxmox-csi-plugin-controller" },
    { kind: "DaemonSet", name: "proxmox-csi-plugin-node" },
  ],
  secrets: ({ clusterApi }, { url, insecure, tokenId, region }) => [
    {
      configKey: "proxmoxCsiToken",
      description: `secret of the Proxmox API token ${tokenId}`,
      tokenId,
      name: configSecret,
      namespace: "csi-proxmox",
      keys: {
        // JSON is valid YAML and needs no special quoting.
        "config.yaml": JSON.stringify({
          clusters: [{ url: withApiPath(url), insecure, token_id: tokenId, token_secret: secretPlaceholder, region }],
          // Finds VMs by their UUID: not all control planes have the name of their VM.
          ...(clusterApi ? { features: { provider: "capmox" } } : {}),
        }),
      },
    },
  ],
  // Labels each VM's node with its region and host, by which the plugin finds the node's disks.
  machine: ({ nodes }, { region }) =>
    nodes.flatMap(({ name, vm }) => {
      if (!vm) return [];
      const nodeLabels = { [regionLabel]: region, "topology.kubernetes.io/zone": vm.host };
      const reason = "proxmox-csi attaches disks on the node's host";
      return [{ nodes: { name }, patch: { machine: { nodeLabels } }, reason }];
    }),
});

/**
 * Reports volumes whose parameters differ from their storage class. A volume stores the parameters of its class when it
 * is created, and the plugin attaches its disk with those.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi (controller.go, parameters.go).
 */
async function parameterCheck({ list }: ClusterView): Promise<Finding[]> {
  const [classes, volumes] = await Promise.all([
    list<StorageClass>("storageclasses"),
    list<VolumeObject>("persistentvolumes"),
  ]);
  const settingsOf = ({ storage, cache = "none", ssd = "" }: Record<string, string>, filesystem = "ext4") => ({
    storage,
    filesystem,
    ssd: String(["1", "true"].includes(ssd)),
    cache,
  });
  return volumes.flatMap((volume): Finding | [] => {
    const { csi, storageClassName } = volume.spec;
    const parameters = classes.find(({ metadata }) => metadata.name === storageClassName)?.parameters;
    if (!csi?.volumeAttributes?.storage || !drivers.includes(csi.driver) || !parameters) return [];
    const own: Record<string, unknown> = settingsOf(csi.volumeAttributes, csi.fsType);
    const differences = Object.entries(settingsOf(parameters, parameters["csi.storage.k8s.io/fstype"])).flatMap(
      ([key, wanted]) => (own[key] === wanted ? [] : `\`${key}: ${own[key]}\` instead of ${wanted}`),
    );
    if (differences.length === 0 || volume.status?.phase !== "Bound") return [];
    return {
      kind: "volume-parameters",
      subject: claimLabel(volume),
      reason: `the volume keeps ${differences.join(" and ")}`,
      next: () =>
        `copy its data to a new PVC, or restore the storage class ${storageClassName} and add another one for new volumes`,
    };
  });
}
