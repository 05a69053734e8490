/**
 * Lists the keys of `acceptRisks`, with which a stack file accepts a risk. `npm run docs` writes them to
 * docs/reference/guards.md. Pure functions.
 */
import { advisories } from "../../../addons/versions/advisories.ts";
import { clusterSchema } from "../../../config/cluster.ts";

interface RiskKind {
  /** `<name>` stands for any name, and `[...]` for an optional part. */
  key: string;
  /** Completes "accepts that ...". */
  accepts: string;
  /**
   * How Orrery can tell that the key is no longer needed. `plan`: the plan no longer has the risk. `up`: a successful
   * `up` has used the key. `version`: the version in the key is deployed.
   * @default it can't, because the risk depends on a live system or on other commands
   */
  endsWith?: "plan" | "up" | "version";
  /** @default derived from `key` */
  pattern?: RegExp;
}

const leaks = Map.groupBy(advisories, ({ leak }) => leak);

/** The first kind that matches a key applies. */
export const riskKinds: readonly RiskKind[] = [
  {
    key: "spegel-shares-images",
    accepts: "Spegel serves private images without a login",
    endsWith: "plan",
  },
  {
    key: "spegel-tenants-share-images",
    accepts: "tenants can run each other's private images through Spegel",
    endsWith: "plan",
  },
  { key: "unencrypted-partitions", accepts: "an encrypted node has an unencrypted partition", endsWith: "plan" },
  { key: "short-kubeconfig", accepts: "Orrery's own kubeconfig can expire during an upgrade", endsWith: "plan" },
  { key: "exit-nodes", accepts: "connections fail if they use two exit nodes of the SDN zone", endsWith: "plan" },
  { key: "ceph-selects-pod-volumes", accepts: "Ceph can erase a volume of proxmox-csi", endsWith: "plan" },
  { key: "replicas-on-one-host", accepts: "one host can have all replicas of a Ceph pool" },
  { key: "<add-on>-on-system-disk[-in-<cluster>]", accepts: "a storage add-on keeps its data on the system disk" },
  {
    key: "<add-on>[-of-<cluster>]-shared-with-<cluster>",
    accepts: "two clusters manage the same DNS records, tunnel or Git folder",
  },
  { key: "no-backups", accepts: "a cluster with `backup: false` passes `status --strict`" },
  {
    key: "backup-key-opens-production",
    accepts: "application namespaces get an access key that opens production's backups",
    endsWith: "plan",
  },
  { key: "backup-key-in-[<cluster>/]<namespace>", accepts: "a tenant gets an access key that opens all backups" },
  { key: "csi-backups-<storage>", accepts: "the token of proxmox-csi can read and delete the backups on that storage" },
  { key: "token-reaches-<storage>", accepts: "Orrery's token can read and delete everything on the image storage" },
  { key: "vm-9999", accepts: "deleting the guest with that ID can delete all volumes of proxmox-csi" },
  { key: "vm-9999-free", accepts: "a new guest can get that ID" },
  ...["proxmox-csi", "harvester-csi"].map(
    (driver): RiskKind => ({
      key: `downstream-${driver}`,
      accepts: "that driver's credentials in one downstream cluster reach the disks of another",
      endsWith: "plan",
    }),
  ),
  ...[...leaks].flatMap(([key, [found]]): RiskKind | [] => {
    if (!key || !found) return [];
    return {
      key,
      accepts: `a version of ${"chart" in found ? found.chart : found.image} ${found.text}`,
      endsWith: "plan",
    };
  }),
  {
    key: "move-<hash>[-run<number>]",
    accepts: "one move to another repository, branch or folder deletes what the new one lacks",
    endsWith: "up",
  },
  {
    key: "kustomization-<cluster>[-run<number>]",
    accepts: "one switch to `appsLayout: workloads` ignores that cluster's kustomization",
    endsWith: "up",
  },
  {
    key: "upgrade-without-backup-[<cluster>/]<add-on>-<major>-<minor>",
    accepts: "the upgrade to that version starts without a new backup",
    endsWith: "version",
    // Also match keys without a version, which Orrery 2.0 suggested.
    pattern: /^upgrade-without-backup-/,
  },
  {
    key: "<path-of-a-setting>",
    accepts: "a deployed cluster keeps a setting that a new one is refused, such as `machine-oidc-issuerUrl`",
    endsWith: "plan",
    pattern: new RegExp(`^(${Object.keys(clusterSchema.shape).join("|")})-`),
  },
];

/** Returns undefined for a key that Orrery never asks for. */
export function riskKindOf(name: string): RiskKind | undefined {
  return riskKinds.find(({ key, pattern = patternOf(key) }) => pattern.test(name));
}

function patternOf(key: string): RegExp {
  const source = key.replaceAll("[", "(").replaceAll("]", ")?");
  return new RegExp(`^${source.replace(/<[\w-]+>/g, "[\\w-]+")}$`);
}
