/**
 * Orrery's own records of how each add-on was deployed. The Pulumi state has them as outputs of the component
 * `PlatformAddons`, because a refresh overwrites the inputs and outputs of Kubernetes resources with what it finds, and
 * drops a Helm release whose history Secrets are gone.
 */
import { createHmac } from "node:crypto";

export interface AddonRecord {
  /** Chart values that existing data depends on, by their paths with dots. @default none */
  fixed?: Record<string, unknown>;
  /** Only recorded for an add-on whose namespace can be changed. */
  namespace?: string;
  /**
   * How the chart is installed, such as `direct` or `argocd`. Only for a chart that Pulumi delivers to the stack's own
   * cluster.
   */
  delivery?: string;
}

/** Salted digest of an add-on's encryption key, which shows whether the key has changed. */
export interface KeyRecord {
  addon: string;
  salt: string;
  digest: string;
}

/** Settings of a downstream cluster that cannot change. */
export const fixedDownstreamKeys = ["vip", "pods", "services", "vlanId", "gateway", "vmNetwork"] as const;

type DownstreamRecord = Partial<Record<(typeof fixedDownstreamKeys)[number], unknown>>;

export interface AddonRecords {
  /** By add-on, or by `<cluster>/<add-on>` in a downstream cluster. */
  addons: Record<string, AddonRecord>;
  /**
   * Chart values with the same keys as `addons`, in which secrets are still references. They are used if a refresh has
   * dropped the add-on's resource from the state.
   */
  values: Record<string, Record<string, unknown>>;
  /** By `<namespace>/<name>` of the Secret. */
  keys: Record<string, KeyRecord>;
  /** By the name of the cluster. */
  downstream: Record<string, DownstreamRecord>;
}

/** The records as component outputs. Secret ones are JSON text, because Pulumi drops empty values from objects. */
export interface RecordOutputs<Secret = string> {
  addonRecords?: AddonRecords["addons"];
  addonValues?: Secret;
  keyRecords?: Secret;
  downstreamRecords?: AddonRecords["downstream"];
}

export function keyRecordOf(addon: string, salt: string, key: string): KeyRecord {
  return { addon, salt, digest: createHmac("sha256", salt).update(key).digest("hex") };
}

export function isRecordedKey({ addon, salt, digest }: KeyRecord, key: string | undefined): boolean {
  return key !== undefined && keyRecordOf(addon, salt, key).digest === digest;
}
