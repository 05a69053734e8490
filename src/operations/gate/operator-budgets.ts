/**
 * Interprets the disruption budgets that operators manage. Some are exhausted in a healthy cluster, and some protect
 * data.
 * Source: github.com/cloudnative-pg/cloudnative-pg: pkg/specs/poddisruptionbudget.go, internal/controller/replicas.go
 * (`setPrimaryOnSchedulableNode`); github.com/rook/rook: pkg/operator/ceph/disruption/clusterdisruption/osd.go;
 * github.com/longhorn/longhorn-manager: controller/kubernetes_pdb_controller.go.
 */
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import type { BudgetObject, PodObject } from "../clients/objects.ts";
import {
  type BudgetOutlook,
  type LonghornState,
  longhornOutlook,
  readLonghornState,
} from "../observed/storage/longhorn-drain.ts";
import { type Conditions, isReady } from "../observed/storage/volume-types.ts";

interface NodeObject {
  metadata: { name: string };
  spec?: { unschedulable?: boolean };
  status?: Conditions;
}

/** Predicts whether an operator releases a disruption budget during a drain. An instance caches its requests. */
export class OperatorBudgets {
  private readonly kubectl: Kubectl;
  private nodes?: Promise<NodeObject[]>;
  private longhorn?: Promise<LonghornState>;

  constructor(kubectl: Kubectl) {
    this.kubectl = kubectl;
  }

  /**
   * Returns whether the budget's operator releases it during a drain, and which data it protects. Never throws: if a
   * request fails, the budget counts as blocking.
   * @param pod a pod that the budget keeps on its node
   */
  async outlookOf(budget: BudgetObject, pod: PodObject): Promise<BudgetOutlook> {
    const selected = budget.spec?.selector?.matchLabels ?? {};
    if (selected["longhorn.io/component"] === "instance-manager") return this.ofInstanceManager(pod);
    if (["rook-ceph-osd", "rook-ceph-mon"].includes(pod.metadata.labels?.app ?? "")) {
      const protection = `Ceph in ${pod.metadata.namespace} cannot lose another daemon (start those that are down, and wait until Ceph is healthy)`;
      return { isReleased: false, protection };
    }
    const isReleased = await observe(() => this.isReleased(selected, pod));
    return { isReleased: isReleased.isKnown && isReleased.value };
  }

  private async ofInstanceManager(pod: PodObject): Promise<BudgetOutlook> {
    try {
      this.longhorn ??= readLonghornState(this.kubectl);
      return longhornOutlook(await this.longhorn, pod.spec.nodeName ?? "", await this.otherNodes(pod));
    } catch (error) {
      return {
        isReleased: false,
        protection: `Longhorn may protect a volume, which cannot be checked (${messageOf(error)})`,
      };
    }
  }

  private async isReleased(selected: Record<string, string>, pod: PodObject): Promise<boolean> {
    // Longhorn deletes these budgets when no volume is attached, which follows from the drain of the only node.
    if (selected.app === "csi-attacher" || selected.app === "csi-provisioner")
      return (await this.otherNodes(pod)).length === 0;
    const database = selected["cnpg.io/cluster"];
    if (!database || (selected["cnpg.io/instanceRole"] ?? selected.role) !== "primary") return false;
    // CloudNativePG releases the primary's budget by promoting another instance, which must be ready on another node.
    const selector = `--selector=cnpg.io/cluster=${database},cnpg.io/podRole=instance`;
    const instances = await listObjects<PodObject>(
      this.kubectl,
      "pods",
      `--namespace=${pod.metadata.namespace}`,
      selector,
    );
    const others = await this.otherNodes(pod);
    return instances.some(({ spec, status = {} }) => isReady(status) && others.includes(spec.nodeName ?? ""));
  }

  /** Returns the nodes that are ready and not cordoned, except that of a pod. */
  private async otherNodes(pod: PodObject): Promise<string[]> {
    this.nodes ??= listObjects<NodeObject>(this.kubectl, "nodes");
    const open = (await this.nodes).filter(({ spec, status = {} }) => isReady(status) && !spec?.unschedulable);
    return open.map(({ metadata }) => metadata.name).filter((name) => name !== pod.spec.nodeName);
  }
}
