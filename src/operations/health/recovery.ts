/**
 * Checks whether replicated storage and workloads have recovered, so that the next node can be interrupted. A node is
 * healthy long before the replicas on it have caught up.
 */
import type { HealthCheck } from "../../config/health-check.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { waitReasons } from "../../model/guards.ts";
import { offlineNames } from "../../model/offline.ts";
import { truncateList } from "../../model/truncate-list.ts";
import type { Unmet } from "../../util/wait.ts";
import type { CephCluster } from "../clients/custom-objects.ts";
import { failedWith } from "../clients/errors.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import type { ObjectCondition } from "../clients/objects.ts";
import type { RecoveryOptions } from "../clients/operation.ts";
import type { LonghornVolume } from "../observed/storage/volume-longhorn.ts";
import { StorageRecovery } from "./recovery-storage.ts";

interface Checked {
  metadata: { name: string; namespace?: string };
  status?: { conditions?: ObjectCondition[] };
}

/** Number of objects that a message names. */
const named = 5;

export class Recovery {
  private readonly options: RecoveryOptions;
  private readonly missingTypes = new Set<string>();
  private readonly storage: StorageRecovery;

  constructor(options: RecoveryOptions & { cluster: { offline?: { name: string }[] } }) {
    this.options = options;
    this.storage = new StorageRecovery(offlineNames(options.cluster));
  }

  /** Must be called when an interrupted node has returned. */
  restart(): void {
    this.storage.restart();
  }

  /**
   * Returns what has not recovered.
   * @throws Error if Kubernetes does not answer; LastingError if the storage cannot recover
   */
  async reasons(kubectl: Kubectl): Promise<Unmet[]> {
    return (await this.check(kubectl)).reasons;
  }

  /** Like {@link reasons}, and also returns whether the first ones are about Ceph or Longhorn. */
  async check(kubectl: Kubectl): Promise<{ reasons: Unmet[]; isOfStorage: boolean }> {
    const { healthChecks = [], storageChecks = false } = this.options;
    const own = healthChecks.map((check, index) => ownReasons(check, `rollout.healthChecks[${index}]`, kubectl));
    const [ofStorage, ...ofChecks] = await Promise.all([storageChecks ? this.storageReasons(kubectl) : [], ...own]);
    const all = waitReasons("replicas", [...ofStorage, ...ofChecks.flat()]);
    const reasons = truncateList(all, named);
    return { reasons, isOfStorage: ofStorage.length > 0 };
  }

  private async storageReasons(kubectl: Kubectl): Promise<Unmet[]> {
    const [clusters, volumes] = await Promise.all([
      this.listInstalled<CephCluster>(kubectl, "cephclusters.ceph.rook.io"),
      this.listInstalled<LonghornVolume>(kubectl, "volumes.longhorn.io"),
    ]);
    return this.storage.reasons(clusters, volumes, kubectl);
  }

  private async listInstalled<T>(kubectl: Kubectl, type: string): Promise<T[]> {
    if (this.missingTypes.has(type)) return [];
    const objects = await list<T>(kubectl, type, "--all-namespaces");
    if (!objects) this.missingTypes.add(type);
    return objects ?? [];
  }
}

/** Runs a health check of the user. It fails if it matches no object, because a typo would otherwise disable it. */
async function ownReasons(check: HealthCheck, path: string, kubectl: Kubectl): Promise<string[]> {
  const { resource, namespace, name, selector, fields = {} } = check;
  const { condition = Object.keys(fields).length > 0 ? undefined : "Ready" } = check;
  const where = [
    namespace ? `--namespace=${namespace}` : "--all-namespaces",
    ...(selector ? [`--selector=${selector}`] : []),
  ];
  const found = await list<Checked>(kubectl, resource, ...where);
  if (!found) return [`${path}: the cluster has no resource type ${resource}`];
  const objects = found.filter(({ metadata }) => (name ?? metadata.name) === metadata.name);
  if (objects.length === 0) return [`${path} matches no ${resource}`];
  return objects.flatMap((object) => {
    const problems = Object.entries(fields).flatMap(([field, wanted]) => {
      const value = valueAt(object, field.split("."));
      const allowed = [wanted].flat().map(String);
      if (value !== undefined && allowed.includes(String(value))) return [];
      return [`has ${field} ${JSON.stringify(value) ?? "unset"} instead of ${allowed.join(" or ")}`];
    });
    // Also accept `Type=Status`, as in `kubectl wait`, because the stack files of deployed clusters can have that
    // syntax.
    const [wanted, status = "True"] = condition?.split("=") ?? [];
    const seen = object.status?.conditions?.find(({ type }) => type === wanted);
    if (condition !== undefined && seen?.status?.toLowerCase() !== status.toLowerCase()) {
      problems.push(
        seen ? `is not ${condition}${seen.message ? `: ${seen.message}` : ""}` : `has no condition ${condition}`,
      );
    }
    return problems.map((problem) => `${resource} ${placeOf(object.metadata)} ${problem}`);
  });
}

/** Returns undefined if the cluster does not have the type. */
async function list<T>(kubectl: Kubectl, ...args: string[]): Promise<T[] | undefined> {
  try {
    return await listObjects<T>(kubectl, ...args);
  } catch (error) {
    if (failedWith(error, "missing-type")) return undefined;
    throw error;
  }
}

function placeOf({ name, namespace }: Checked["metadata"]): string {
  return namespace ? `${namespace}/${name}` : name;
}
