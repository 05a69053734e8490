/**
 * Sets and removes the taints and labels that a worker's kubelet is not allowed to change. An annotation on the node
 * (the record) lists those that Orrery owns. An edit of the configuration first updates that record, and the end of the
 * rollout then applies the taints and labels of the configuration that the node runs. So any later `up` finishes an
 * interrupted edit.
 */

import { isDeepStrictEqual } from "node:util";
import pRetry from "p-retry";
import type { NodePlan } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { nodeMetadataPatch } from "../../talos/config/kubelet.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { failedWith } from "../clients/errors.ts";
import { type KubernetesNode, type NodePatch, ownedMark } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { NodeObject } from "../clients/objects.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import {
  changeOf,
  describeMetadata,
  evictedBy,
  evicts,
  isEmpty,
  type Metadata,
  type MetadataChange,
  metadataIn,
  patchFor,
  recordOn,
  recordText,
  talosTaintsIn,
  union,
} from "../configuration/owned-metadata.ts";

/** Attempts for a write, which can conflict with the changes of kubelets and controllers. */
const attempts = 4;

/** Number of pods that a warning lists. */
const namedPods = 8;

interface NodeMetadataOptions extends Pick<OperationOptions, "cluster" | "log" | "lock"> {
  planned: readonly Pick<NodePlan, "name" | "role" | "settings">[];
  /** Whether the state was refreshed. The run then also restores taints and labels that a user has removed. */
  isRefreshed: boolean;
  /** Runs before the end of a rollout changes a node, and can reject that. */
  beforeRepair: (nodes: readonly string[]) => Promise<void>;
}

interface DueNode {
  object: NodeObject;
  wanted: Metadata;
}

export class NodeMetadata extends Operation<NodeMetadataOptions> {
  /** Messages that have already been logged. */
  private readonly described = new Set<string>();

  /**
   * Before a node's configuration changes, records on the node which taints and labels Orrery owns so far.
   * @throws Error if that fails and the change affects them
   */
  async prepare(node: GateNode, running: string, next: string, tools: Tools): Promise<void> {
    const { name } = node;
    const [before, after] = [wantedBy(running), wantedBy(next)];
    const [old, taints] = [talosTaintsIn(mainDocumentOf(running)), talosTaintsIn(mainDocumentOf(next))];
    const isNew = (taint: string): boolean => !old.includes(taint) && !before.taints.includes(taint);
    if ([...taints, ...after.taints].filter(isNew).some(evicts)) await this.describeEdit(node, running, next, tools);
    if (isEmpty(union(before, after))) return;
    const isEdited = !isDeepStrictEqual(before, after);
    await write(name, tools, (object) => {
      if (!isEdited && isSettled(changeOf(object, after))) return undefined;
      const record = recordText({ ...union(before, recordOn(object)), isDue: true });
      return { metadata: { annotations: { [ownedMark]: record ?? null } } };
    }).catch((error: unknown) => {
      // A failed write only stops an edit that changes the taints or labels. Any other edit continues without the
      // updated record, because that edit may be the one that repairs the Kubernetes API.
      if (isEdited)
        throw new Error(
          `${name} was not changed: cannot record its taints and labels: ${messageOf(error)}; run \`up\` again`,
          { cause: error },
        );
    });
  }

  /** Reports what an edit sets, removes and evicts. */
  async describeEdit({ name, role }: GateNode, running: string, next: string, tools: Tools): Promise<void> {
    const [before, after] = [wantedBy(running), wantedBy(next)];
    const [old, ofTalos] = [talosTaintsIn(mainDocumentOf(running)), talosTaintsIn(mainDocumentOf(next))];
    const evicting = role === "worker" ? [] : ofTalos.filter((taint) => evicts(taint) && !old.includes(taint));
    if (isEmpty(union(before, after)) && evicting.length === 0) return;
    try {
      const object = await read(name, tools);
      const wanted = union(after, { taints: evicting, labels: [] });
      if (object) await this.report(object, changeOf(object, wanted, union(before, recordOn(object))), tools);
    } catch (error) {
      this.options.log(
        `cannot tell which taints and labels ${name} gets, and which pods they evict: ${messageOf(error)}`,
      );
    }
  }

  /**
   * Reports in a preview the taints and labels that {@link finish} will apply although no configuration changes.
   * Returns the names of these nodes.
   */
  async describeDue(seen: readonly KubernetesNode[]): Promise<string[]> {
    const nodes = this.candidates(seen).filter(({ name }) => seen.some((node) => node.name === name));
    if (nodes.length === 0) return [];
    const describe = async (): Promise<string[]> => {
      const tools = await this.live.connect();
      const due = await this.findDue(nodes, tools);
      for (const { object, wanted } of due) await this.report(object, changeOf(object, wanted), tools);
      // After a refresh, as in `orrery drift`, a node without a record is reported but not returned, so it does not
      // count as a pending repair.
      return due.flatMap(({ object }) => (recordOn(object) || !this.options.isRefreshed ? object.metadata.name : []));
    };
    const due = await whileAnswering(() => observe(describe));
    if (due?.isKnown === false)
      this.options.log(`cannot check the taints and labels of nodes: ${due.reason}`, { reason: "postponed" });
    return due?.isKnown ? due.value : [];
  }

  /**
   * Applies the pending taints and labels. Must be called after the configurations have changed, and the new nodes have
   * joined.
   * @param seen the nodes that Kubernetes has listed after the configurations changed. There are three cases:
   * - Not empty: the list helps to select the nodes to check. Nodes that have only just joined can be missing from it.
   * - Empty: the nodes could not be listed, so nothing is applied, and a later `up` catches up.
   * - Omitted: the cluster is new, so every node is treated as one that has just joined.
   */
  async finish(seen?: readonly KubernetesNode[]): Promise<void> {
    const { beforeRepair, lock, cluster } = this.options;
    const nodes = seen?.length === 0 ? [] : this.candidates(seen ?? []);
    if (nodes.length === 0) return;
    const failed = (error: unknown): Promise<never> =>
      Promise.reject(
        new Error(`cannot set the taints and labels of nodes: ${messageOf(error)}; run \`up\` again`, { cause: error }),
      );
    const tools = await this.live.connect();
    const due = await this.findDue(nodes, tools).catch(failed);
    if (due.length === 0) return;
    await beforeRepair(due.map(({ object }) => object.metadata.name));
    if (!cluster.isNew) await lock.hold();
    for (const { object, wanted } of due) {
      const change = changeOf(object, wanted);
      if (!cluster.isNew && change.added.taints.some(evicts)) await this.report(object, change, tools).catch(failed);
      await write(object.metadata.name, tools, (current) => patchFor(current, wanted), object).catch(failed);
    }
  }

  /**
   * Selects the nodes whose taints or labels may have to change, without sending a request. A node that has no record,
   * or is missing from `seen`, is assumed to have its taints, which its kubelet sets when it registers. It is assumed
   * to lack the labels that its kubelet is not allowed to change, so it is selected if it should have any.
   */
  private candidates(seen: readonly KubernetesNode[]): GateNode[] {
    const { cluster, planned, isRefreshed } = this.options;
    return cluster.nodes.filter(({ name }) => {
      const plan = planned.find((each) => each.name === name);
      const wanted = metadataIn(plan && nodeMetadataPatch(plan, plan.settings.labels ?? {}, {}));
      const node = seen.find((each) => each.name === name);
      if (!node) return wanted.labels.length > 0;
      return isRefreshed || (node.owned ? node.owned !== recordText(wanted) : wanted.labels.length > 0);
    });
  }

  /**
   * Returns the nodes whose taints, labels or record must change. A node that does not answer is left to a later run.
   */
  private async findDue(nodes: readonly GateNode[], { talosctl, kubernetes }: Tools): Promise<DueNode[]> {
    const { isRefreshed, log } = this.options;
    const objects = await kubernetes.objects();
    const found = nodes.map(async (node): Promise<DueNode[]> => {
      const object = objects.find(({ metadata }) => metadata.name === node.name);
      if (!object) return [];
      const record = recordOn(object);
      try {
        const wanted = wantedBy(await talosctl.machineConfiguration(node, { timeoutSeconds: 10 }));
        const isRecorded = record && recordText(record) === recordText(wanted);
        const isDue = (record && !isRecorded) || ((isRefreshed || !record) && !isSettled(changeOf(object, wanted)));
        return isDue ? [{ object, wanted }] : [];
      } catch (error) {
        if (record?.isDue || !isRefreshed)
          log(`cannot check the taints and labels of ${node.name}: ${messageOf(error)}`, { reason: "postponed" });
        return [];
      }
    });
    return (await Promise.all(found)).flat();
  }

  private async report(object: NodeObject, change: MetadataChange, { kubernetes }: Tools): Promise<void> {
    const { name } = object.metadata;
    const steps = Object.entries({ sets: change.added, removes: change.removed }).flatMap(([verb, metadata]) =>
      isEmpty(metadata) ? [] : `${verb} ${describeMetadata(metadata)}`,
    );
    const text = `on ${name}, \`up\` ${steps.join(", and ")}`;
    if (steps.length === 0 || this.described.has(text)) return;
    this.described.add(text);
    const { taints } = change.added;
    const pods = taints.some(evicts) ? evictedBy(taints, await kubernetes.podsOn(name)) : [];
    if (pods.length === 0) return this.options.log(text);
    const evicted = joinTruncated(pods, namedPods);
    this.options.log(`${text}; Kubernetes then evicts ${evicted}, and ignores disruption budgets`, {
      effects: ["eviction"],
      nodes: [name],
      stableText: text,
    });
  }
}

function wantedBy(configuration: string): Metadata {
  return metadataIn(mainDocumentOf(configuration));
}

function isSettled({ added, removed }: MetadataChange): boolean {
  return isEmpty(union(added, removed));
}

async function read(name: string, { kubernetes }: Tools): Promise<NodeObject | undefined> {
  return (await kubernetes.objects()).find(({ metadata }) => metadata.name === name);
}

/** Patches a node if it is registered. @param known saves the first request */
async function write(
  name: string,
  tools: Tools,
  patchOf: (node: NodeObject) => NodePatch | undefined,
  known?: NodeObject,
): Promise<void> {
  const patchOnce = async (attempt: number): Promise<void> => {
    const object = attempt === 1 && known ? known : await read(name, tools);
    const patch = object && patchOf(object);
    if (object && patch) await tools.kubernetes.patch(object, patch);
  };
  await pRetry(patchOnce, {
    retries: attempts - 1,
    minTimeout: 0,
    shouldRetry: ({ error }) => failedWith(error, "conflict"),
  });
}
