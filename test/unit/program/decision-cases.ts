/** A site for each place in the source that opens a decision. every-answer.test.ts answers them. */
import { stringify } from "yaml";
import { tenantDecisions } from "../../../src/features/backups/guards/tenant-keys.ts";
import { renderedAccess } from "../../../src/features/downstream/infrastructure/cluster-api-access.compat.ts";
import { labels } from "../../../src/features/downstream/infrastructure/cluster-api-access.ts";
import { repositoryObjects } from "../../../src/features/downstream/resources/cluster-plan.ts";
import type { Decision } from "../../../src/model/decisions.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { hostDecisions } from "../../../src/program/guards/proxmox/host-decisions.ts";
import type { ClusterPlan, Existing } from "../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";

/** Additions to the smallest site. */
export interface Files {
  cluster?: object;
  shared?: object;
  proxmox?: object;
  release?: object;
  /** A second cluster. */
  other?: object;
}

export interface DecisionCase extends Files {
  /** The file that opens the decision. */
  source: string;
  risk: RegExp;
  /** @param planOf plans other stack files without a state. @default a new cluster */
  existing?: (planOf: (files: Files) => ClusterPlan) => Existing;
  /** Decisions that need a request. @param isFixed whether the user has taken the steps of the fix */
  live?: (plan: ClusterPlan, isFixed: boolean) => Promise<Decision[]>;
  /** The edit by hand for a fix that has no lines. */
  byHand?: Files & { existing?: Existing };
  /** Whether only a deployed cluster can keep the risk. The mocks have no state, so they cannot deploy that answer. */
  needsState?: true;
}

const guards = "src/program/plan/guards";
const url = "https://pve01.example.net:8006";
const publicKey = "age13shpgp5rss8t4hujs5qmn0g2rrgjaezwnq898es984my6jkt795qm7nwvd";
const bucket = { backup: { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "site", publicKey } };
const firewall = (enabled: boolean) => ({ firewall: { enabled, managementRanges: ["10.0.10.0/24"] } });
const storage = { openebs: { settings: { defaultClass: true } } };
const csi = { "proxmox-csi": { settings: { url, storageClasses: [{ name: "lvm", storage: "lvm" }] } } };
const csiOn = (name: string) => ({ "proxmox-csi": { settings: { storageClasses: [{ name: "a", storage: name }] } } });
const capsule = { capsule: true, "cert-manager": true };
const shop = { manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "web" } }] };
const policies = (settings: object) => ({ addons: { "network-policies": { settings }, shop } });
const dns = { settings: { sources: ["service"], domains: ["example.net"], ownerId: "home" } };
const login = { issuer: "https://auth.example.net", clientId: "7" };
const ceph = (settings: object) => ({ "rook-ceph": true, "rook-ceph-cluster": { settings } });
const firstDisk = { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:1$" };
const cephNodes = { workers: { wk: { count: 7, dataDisksGiB: [100] } }, addons: ceph({ disks: firstDisk }) };
const threeHosts = { hosts: { pve01: {}, pve02: {}, pve03: {} } };
const oneCopy = { blockPools: [{ name: "a", copies: 1 }] };
const dataDisk = { wk: { count: 1, dataDisksGiB: [100] } };
const etcdVolume = {
  apiVersion: "v1alpha1",
  kind: "VolumeConfig",
  name: "ETCD",
  provisioning: { minSize: "2GiB", maxSize: "2GiB" },
};

function management(demo = {}, downstream = {}, addons = {}) {
  const engines = { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true };
  const clusters = { demo: { id: 3, workers: 1, ...demo } };
  return { addons: { ...engines, ...addons }, downstream: { proxmox: { url }, clusters, ...downstream } };
}

/** Returns the state of an earlier release, which had no label for its defaults. */
function renderedBy(plan: ClusterPlan, isEarlier = false): Existing {
  const objects = repositoryObjects(plan.downstream);
  if (isEarlier) for (const { metadata } of objects) delete metadata.labels?.[labels.separate];
  return { downstreamAccess: renderedAccess(objects.map((object) => stringify(object))) };
}

const running = (more = {}): Existing => ({
  deployed: {
    ...deployedIn(StoredResources.none),
    nodes: new Map([["xcp01", { role: "controlplane", address: "fd00:50::11" }]]),
    ...more,
  },
});

function deliveredPolicies(plan: ClusterPlan): Existing {
  return { delivered: () => plan.addons.find(({ name }) => name === "network-policies").objects };
}

/** Returns the decisions about hosts that give these replies until the fix. */
function onHosts({ local = "iso", lvm = "images", privileges = {}, isIdFree = false }): DecisionCase["live"] {
  return (plan, isFixed) => {
    const content = { local: isFixed ? "iso" : local, lvm: isFixed ? "images" : lvm, "orrery-iso": "iso" };
    const call = async (_method: string, path: string) => {
      if (path.startsWith("/access/permissions")) return { "/storage/local": isFixed ? {} : privileges };
      if (path.endsWith("/storage")) return Object.entries(content).map(([storage, content]) => ({ storage, content }));
      if (isIdFree && !isFixed) return "9999";
      throw new Error("400 Parameter verification failed: vmid: VM 9999 already exists");
    };
    return hostDecisions({ call }, plan, () => {});
  };
}

export const decisionCases: DecisionCase[] = [
  {
    source: "src/features/downstream/guards/access-decisions.ts",
    risk: /^turning off the firewall/,
    cluster: management(),
    shared: firewall(false),
    existing: (planOf) => renderedBy(planOf({ cluster: management(), shared: firewall(true) })),
  },
  {
    source: "src/features/downstream/guards/access-decisions.ts",
    risk: /^the firewall does not cover/,
    cluster: management(),
    shared: firewall(true),
    existing: (planOf) => renderedBy(planOf({ cluster: management() })),
  },
  {
    source: "src/features/downstream/guards/access-decisions.ts",
    risk: /^Cluster API's token can copy the disks/,
    cluster: management(),
    existing: (planOf) => {
      const proxmox = { url, pool: "orrery", templatePool: "orrery" };
      return renderedBy(planOf({ cluster: management({}, { proxmox }) }), true);
    },
  },
  {
    source: "src/features/downstream/guards/access-decisions.ts",
    risk: /without verifying the certificate/,
    cluster: management(),
    existing: () => ({ downstreamAccess: { unverified: true } }),
  },
  {
    source: "src/features/downstream/guards/access-decisions.ts",
    risk: /^the downstream cluster demo gets the access key/,
    cluster: management({ backup: { volumes: ["shop/files"] }, addons: storage }),
    shared: bucket,
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^the tenant of demo gets the credentials/,
    cluster: management({ addons: csiOn("tank"), createdBy: "tenant" }, { crossplane: true }, { crossplane: true }),
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^proxmox-csi in the downstream cluster demo shares the storage lvm and the token/,
    cluster: management({ labels: { "proxmox-csi": "true" } }, {}, csi),
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^the downstream clusters demo, second share/,
    cluster: management(
      {},
      { clusters: { demo: { id: 3, addons: csiOn("tank") }, second: { id: 4, addons: csiOn("tank") } } },
    ),
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^proxmox-csi in the downstream cluster demo shares a storage and a resource pool with second,/,
    cluster: management(
      {},
      { proxmox: { url, storage: "tank" }, clusters: { demo: { id: 3, addons: csiOn("tank") }, second: { id: 4 } } },
    ),
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^proxmox-csi in the downstream cluster demo shares a resource pool with second, so/,
    cluster: management(
      {},
      {
        writeAs: "tenant-cluster",
        tenantIds: [],
        clusters: { demo: { id: 3, addons: csiOn("tank") }, second: { id: 4 } },
      },
      { crossplane: true },
    ),
  },
  {
    source: "src/features/downstream/guards/shared-disks.ts",
    risk: /^proxmox-csi in the downstream cluster demo shares a resource pool with any cluster that a tenant creates/,
    cluster: management({ addons: csiOn("tank") }, { crossplane: true }, { crossplane: true }),
  },
  {
    source: "src/features/downstream/guards/shared-secrets.ts",
    risk: /^the tenant of the downstream cluster demo can read/,
    cluster: management(
      { addons: { "external-dns-cloudflare": true }, createdBy: "tenant" },
      { crossplane: true, domain: "example.net" },
      { crossplane: true },
    ),
  },
  {
    source: "src/features/backups/guards/backup-key.ts",
    risk: /^anyone who can read Secrets in shop/,
    cluster: { backup: { volumes: ["shop/files"] } },
    other: { purpose: "production" },
    shared: bucket,
  },
  {
    source: "src/features/backups/guards/backup-key.ts",
    risk: /^the tenant that owns the namespace shop/,
    cluster: { backup: { volumes: ["shop/files"] }, addons: capsule },
    shared: bucket,
    live: (plan) =>
      tenantDecisions(
        plan,
        async () => ({ isKnown: true, value: ["shop"] }),
        () => {},
      ),
    byHand: { cluster: { addons: capsule } },
  },
  {
    source: `${guards}/storage/addon-folders.ts`,
    risk: /^openebs stores its data .* on the system disk/,
    cluster: { workers: dataDisk, addons: { openebs: true } },
  },
  {
    source: `${guards}/storage/ceph-selectors.ts`,
    risk: /^Ceph can erase a pod's volume/,
    cluster: {
      workers: dataDisk,
      addons: { ...ceph({ ...oneCopy, disks: { by: "path", filter: "^/dev/disk/by-path/" } }), ...csi },
    },
    byHand: { cluster: { workers: dataDisk, addons: { ...ceph({ ...oneCopy, disks: firstDisk }), ...csi } } },
  },
  {
    source: `${guards}/storage/csi-vm-id.ts`,
    risk: /has the VM ID 9999/,
    cluster: { addons: csi },
    existing: () => ({
      deployed: deployedIn(StoredResources.none),
      guests: [{ kind: "VM", vmId: 9999, name: "a", host: "pve01" }],
    }),
    byHand: { existing: { deployed: deployedIn(StoredResources.none), guests: [] } },
  },
  {
    source: `${guards}/addons/login-readers.ts`,
    risk: /^every account at the issuer can read Argo CD/,
    cluster: {
      domain: "x.example.net",
      addons: { argocd: { settings: { repository: { url: "https://git.example.net/a.git" }, login } } },
    },
    existing: (planOf) => ({
      deployed: {
        ...deployedIn(StoredResources.none),
        release: { ...planOf({}).facts.release, name: "stable" },
        outputs: () => ({ addons: [{ name: "argocd" }] }),
      },
    }),
  },
  {
    source: `${guards}/addons/shared-claims.ts`,
    risk: /deletes the DNS records of y/,
    cluster: { addons: { "external-dns-cloudflare": dns } },
    other: { addons: { "external-dns-cloudflare": dns } },
  },
  {
    source: `${guards}/addons/shared-images.ts`,
    risk: /^Spegel serves the images/,
    cluster: { addons: { spegel: { values: { basicAuthSecretName: "" } } } },
  },
  {
    source: `${guards}/addons/shared-images.ts`,
    risk: /without a login/,
    cluster: { addons: { spegel: { settings: { login: false } } } },
  },
  {
    source: `${guards}/addons/shared-images.ts`,
    risk: /can run each other's private images/,
    cluster: { addons: { ...capsule, spegel: true } },
  },
  {
    source: `${guards}/hazards.ts`,
    risk: /^rollout.healthChecks\[0\].condition/,
    cluster: { rollout: { healthChecks: [{ resource: "deployments", condition: "Available=True" }] } },
    existing: () => running(),
    byHand: { cluster: {} },
    needsState: true,
  },
  {
    source: `${guards}/network/exit-nodes.ts`,
    risk: /different exit nodes/,
    cluster: { network: { mode: "sdn" } },
    proxmox: { hosts: { pve01: { addresses: ["10.255.0.1"] }, pve02: { addresses: ["10.255.0.2"] } } },
    shared: { sdn: { exitNodes: ["pve02", "pve01"] } },
  },
  {
    source: `${guards}/upgrades/known-leaks.ts`,
    risk: /^image seaweedfs: version 4.18/,
    cluster: { addons: { ...storage, seaweedfs: true } },
    release: { imageTags: { seaweedfs: "4.18" } },
    byHand: { release: { imageTags: { seaweedfs: "4.55" } } },
  },
  {
    source: "src/program/plan/plan.ts",
    risk: /Orrery's own kubeconfig/,
    cluster: { machine: { patches: [{ cluster: { adminKubeconfig: { certLifetime: "24h" } } }] } },
    byHand: { cluster: {} },
  },
  {
    source: "src/program/plan/plan.ts",
    risk: /a partition without encryption/,
    cluster: { machine: { diskEncryption: "nodeID", patches: [etcdVolume] } },
    existing: () => running(),
    byHand: { cluster: { machine: { diskEncryption: "nodeID" } } },
  },
  {
    source: "src/program/plan/kept/allowed-nodes.ts",
    risk: /^default deny lets outside requests/,
    cluster: policies({}),
    existing: (planOf) => deliveredPolicies(planOf({ cluster: policies({ allowAllNodes: true }) })),
  },
  {
    source: "src/program/plan/kept/trusted-namespaces.ts",
    risk: /^default deny does not cover the custom add-ons/,
    cluster: policies({}),
    existing: (planOf) => deliveredPolicies(planOf({ cluster: policies({ trusted: ["shop"] }) })),
  },
  {
    source: "src/addons/plan/host-spread.ts",
    risk: /can have all its replicas on the host/,
    cluster: cephNodes,
    proxmox: threeHosts,
    existing: (planOf) => {
      const { addons } = planOf({ cluster: { ...cephNodes, spreadDataOver: "nodes" }, proxmox: threeHosts });
      return {
        deployed: {
          ...deployedIn(StoredResources.none),
          chartOf: (addon) => addons.find(({ name }) => name === addon),
        },
      };
    },
  },
  {
    source: "src/program/guards/proxmox/storage-reach.ts",
    risk: /^the token of proxmox-csi can read and delete the backups/,
    cluster: { addons: csi },
    live: onHosts({ lvm: "images,backup" }),
    byHand: {},
  },
  {
    source: "src/features/downstream/guards/image-storage.ts",
    risk: /^Cluster API's token can read and delete the backups/,
    cluster: management(),
    // The lines alone must do: the old storage keeps its backups.
    live: (plan) => onHosts({ local: "iso,backup" })(plan, false),
  },
  {
    source: "src/program/guards/proxmox/storage-reach.ts",
    risk: /only `images --prune` needs that/,
    live: onHosts({ local: "iso,backup", privileges: { "Datastore.Allocate": 1 } }),
    byHand: {},
  },
  {
    source: "src/program/guards/proxmox/host-decisions.ts",
    risk: /9999/,
    cluster: { addons: csi },
    live: onHosts({ isIdFree: true }),
    byHand: {},
  },
];
