/**
 * Checks whether Pulumi can take downstream clusters back from Git. It cannot while an engine would still delete a
 * cluster and its machines when its file is deleted from the repository.
 */

import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../addons/addon.ts";
import { stackFileCommand } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { readOnce, refusalHook } from "../../../operations/hooks/guard-hooks.ts";
import {
  type GitReader,
  idOfObject,
  isPruneDisabled,
  placeOf,
  unpruned,
} from "../../../operations/observed/gitops-objects.ts";
import { engineNames, enginesWithGit, gitReaders, liveObjects } from "../operations/git-readers.ts";

/**
 * Creates the hook that runs before Pulumi creates one of the objects. A preview only warns. The hook checks all
 * objects, so that either all or none are taken back.
 */
export function takenBackHook(
  name: string,
  {
    objects,
    addons,
    kubeconfig,
  }: { objects: readonly KubernetesObject[]; addons: readonly AddonPlan[]; kubeconfig: pulumi.Output<string> },
): pulumi.ResourceHook {
  const engines = enginesWithGit(addons);
  const problem = readOnce(kubeconfig, (config) => readTakeBackProblem(name, config, engines, objects));
  return refusalHook(
    "taken-back",
    `${name}-still-in-git`,
    async (step) => (engines.length > 0 && objects.length > 0 ? problem(step) : undefined),
    "preflight",
  );
}

export async function readTakeBackProblem(
  name: string,
  kubeconfig: KubeconfigText,
  engines: readonly GitReader["engine"][],
  objects: readonly KubernetesObject[],
): Promise<string | undefined> {
  const readers = await gitReaders(kubeconfig, engines);
  const isPrunable = (object: KubernetesObject) => readers.some(({ prunable }) => prunable.has(idOfObject(object)));
  const kinds = new Set(objects.filter(isPrunable).map(typeOf));
  if (kinds.size === 0) return undefined;
  const live = await liveObjects(kubeconfig, "cannot determine what Git would delete", kinds);
  return takeBackProblem(name, objects, readers, live);
}

/** Returns why objects cannot be taken back from Git now; undefined if they can. */
export function takeBackProblem(
  name: string,
  objects: readonly KubernetesObject[],
  readers: readonly GitReader[],
  live: readonly KubernetesObject[],
): string | undefined {
  const present = new Map(live.map((object) => [idOfObject(object), object]));
  const inDanger = objects.flatMap((object) => {
    const id = idOfObject(object);
    const reader = readers.find(({ prunable }) => prunable.has(id));
    const found = present.get(id);
    return reader && found && !isPruneDisabled(reader.engine, found) ? [{ object: found, reader }] : [];
  });
  // The message lists the most important objects.
  const sorted = inDanger.toSorted((a, b) => Number(isCluster(b.object)) - Number(isCluster(a.object)));
  const [worst] = sorted;
  if (!worst) return undefined;
  const { engine, name: place } = worst.reader;
  const names = sorted.map(({ object }) => `${object.kind} ${placeOf(object)}`);
  return `the ${joinTruncated(names, 1)}: the ${place} would delete it when its file is removed from Git, because it lacks ${unpruned[engine].join(": ")}. If the file was already removed, restore it. Run ${stackFileCommand(`up ${hintedStack(name)} --push`)}. Or run ${stackFileCommand(`render ${hintedStack(name)} --to <folder>`)}, commit and push, wait until ${engineNames[engine]} has synced that revision, then run the same command again`;
}

function isCluster({ kind }: KubernetesObject): boolean {
  return kind === "Cluster" || kind === "TenantCluster";
}

/** Returns the type for kubectl, without the version: `Cluster.cluster.x-k8s.io`. */
function typeOf({ apiVersion, kind }: KubernetesObject): string {
  const group = groupOf(apiVersion);
  return group === "" ? kind : `${kind}.${group}`;
}
