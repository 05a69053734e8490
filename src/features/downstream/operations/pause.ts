/**
 * Stops Cluster API, its providers and Sveltos for one downstream cluster. No stack file sets `spec.paused`, so neither
 * Pulumi nor Argo CD reverts it.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: util/annotations/helpers.go (`IsPaused`).
 */

import { orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { observe } from "../../../model/observation.ts";
import type { PauseCause } from "../../../model/reported-status.ts";
import { refusedIf, type Verdict } from "../../../model/verdict.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { fieldManager, type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";

export const pauseAnnotation = "orrery/paused-by";

const causes: Record<PauseCause, string> = {
  reboot: "`reboot` has not finished",
  restore: "its `restore` has not finished",
  restored: "its `restore` has started etcd, and waits for the nodes",
  "management-restore": "its management cluster was restored, and its machines can differ from its VMs",
  other: "another tool or a user has set spec.paused",
};

export type ClusterObject = NamespacedObject & { spec: { paused?: boolean; infrastructureRef?: { kind: string } } };

/** Returns the `Cluster` objects that can be downstream clusters, by their names. */
export async function readClusters(management: Kubectl): Promise<Map<string, ClusterObject>> {
  const all = await listType<ClusterObject>(management, resourceTypes.cluster);
  return new Map(all.filter(isDownstream).map((each) => [each.metadata.name, each]));
}

/** Recognizes a downstream cluster by its namespace, which has the cluster's name. */
export function isDownstream({ metadata }: ClusterObject): boolean {
  return metadata.name === metadata.namespace;
}

/** Returns why a cluster is paused; undefined if it is not. */
export function pauseOf(cluster: ClusterObject | undefined): PauseCause | undefined {
  if (!cluster?.spec.paused) return undefined;
  const cause = cluster.metadata.annotations?.[pauseAnnotation] ?? "";
  return Object.hasOwn(causes, cause) ? (cause as PauseCause) : "other";
}

export async function readPause(management: Kubectl, cluster: string): Promise<PauseCause | undefined> {
  return pauseOf((await readClusters(management)).get(cluster));
}

/** Describes a pause, and how to end it. @param stack of the management cluster */
export function describePause(stack: string, cluster: string, cause: PauseCause): string {
  const resume = `\`${orrery(`resume ${stack}/${cluster}`)}\``;
  const ways: Record<PauseCause, string> = {
    reboot: `run that command again, or ${resume}`,
    restore: `run that command again, or ${resume}`,
    restored: `run that command again, or ${resume}`,
    "management-restore": `to keep the VMs that exist and continue, run ${resume}`,
    other: `to end this, run ${resume}`,
  };
  return `Cluster API is paused for the downstream cluster ${cluster}, because ${causes[cause]}; ${ways[cause]}`;
}

/** Refuses a change of machines during a pause of Orrery, in which `up` would wait in vain. */
export function pauseVerdict(objects: readonly ClusterObject[], changed: readonly string[]): Verdict {
  const texts = objects.filter(isDownstream).flatMap((object) => {
    const [{ name }, cause] = [object.metadata, pauseOf(object)];
    return cause && cause !== "other" && changed.includes(name) ? describePause(hintedStack(), name, cause) : [];
  });
  return refusedIf(texts.join("\n"));
}

/** @param cause undefined ends the pause */
export async function setPause(management: Kubectl, cluster: string, cause: PauseCause | undefined): Promise<void> {
  const patch = {
    metadata: { annotations: { [pauseAnnotation]: cause ?? null } },
    spec: { paused: cause ? true : null },
  };
  const place = [resourceTypes.cluster, cluster, "--namespace", cluster];
  await management("patch", ...place, "--type", "merge", "--patch", JSON.stringify(patch), fieldManager);
}

/**
 * Runs `work` while Cluster API changes no machine. It also ends the pause of an interrupted run of the same command,
 * and keeps that of a user.
 * @param log receives a warning if the pause cannot be ended after a failure
 * @param mustStay whether the pause has to last after a failure. @default never
 */
export async function whilePaused<T>(
  management: Kubectl,
  cluster: string,
  cause: "reboot" | "restore" | "restored",
  work: () => Promise<T>,
  log: (message: string) => void,
  mustStay: () => boolean = () => false,
): Promise<T> {
  const found = await readPause(management, cluster);
  // A restore includes all that an interrupted reboot or restore has left.
  const isOwn = found === "reboot" || (cause !== "reboot" && (found === "restore" || found === "restored"));
  if (found && !isOwn) return work();
  await setPause(management, cluster, cause);
  const result = await work().catch(async (error: unknown) => {
    if (mustStay()) throw error;
    const ended = await observe(() => setPause(management, cluster, undefined));
    if (!ended.isKnown)
      log(
        `warning: cannot unpause Cluster API for the downstream cluster ${cluster}: ${ended.reason}; run this command again`,
      );
    throw error;
  });
  await setPause(management, cluster, undefined);
  return result;
}
