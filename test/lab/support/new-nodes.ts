/** Compares the lab's nodes with those that their settings would create. It uses none of the program's observations. */
import { isDeepStrictEqual } from "node:util";
import type { Machine } from "../../../src/lab/talos/state.ts";
import { provision } from "../../../src/lab/talos/user-volumes.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import type { NodePlan } from "../../../src/model/facts.ts";
import type { Remaining } from "../../../src/operations/pending-settings/finding.ts";

export interface NodeDifference {
  node: string;
  kind: Remaining["kind"];
  text: string;
}

/** Returns the partitions of a machine, and those that it would get on empty disks. */
export function partitionsOf(machine: Machine): Record<"now" | "asNew", Machine["partitions"]> {
  const [now, asNew] = [structuredClone(machine), { ...structuredClone(machine), partitions: {} }];
  for (const each of [now, asNew]) provision(each);
  return { now: now.partitions, asNew: asNew.partitions };
}

export function differencesFromNew({ parts }: WorldState, planned: readonly NodePlan[]): NodeDifference[] {
  return planned.flatMap(({ name: node, settings, vm }) => {
    const machine = parts.talos?.machines[`vm/${vm?.vmId}`];
    const object = parts.kubernetes?.clusters[machine?.active?.clusterId ?? ""]?.objects[`Node.//${node}`];
    if (!vm || !machine || !object) return [];
    const isOfSystem = (key: string): boolean =>
      /^((node\.|topology\.)?kubernetes\.io|orrery)\/|control-plane$/.test(key);
    const labels = Object.entries(object.metadata.labels ?? {}).filter(([key]) => !isOfSystem(key));
    const taints = (object.spec?.taints ?? []).filter(({ key }: { key: string }) => !isOfSystem(key));
    const { now, asNew } = partitionsOf(machine);
    const { cores, memoryMiB } = machine.hardware;
    const pairs: [Remaining["kind"], unknown, unknown][] = [
      ["labels", Object.fromEntries(labels), { ...settings.labels }],
      ["taints", new Set(taints), new Set(settings.taints)],
      ["volume", now, asNew],
      ["vm", [cores, memoryMiB], [vm.cores, vm.memoryMiB]],
    ];
    const print = (value: unknown): string => JSON.stringify(value instanceof Set ? [...value] : value);
    return pairs.flatMap(([kind, found, wanted]) =>
      isDeepStrictEqual(found, wanted) ? [] : { node, kind, text: `${print(found)} instead of ${print(wanted)}` },
    );
  });
}

/** Returns the differences that Orrery does not name. */
export function unnamed(differences: readonly NodeDifference[], named: readonly Remaining[]): string[] {
  return differences
    .filter(({ node, kind }) => !named.some((each) => each.kind === kind && each.nodes.includes(node)))
    .map(({ node, kind, text }) => `${node} differs from a new node in silence: ${kind} ${text}`);
}
