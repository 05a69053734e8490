import { existsSync, readFileSync } from "node:fs";
import type { KubernetesObject } from "../../../addons/addon.ts";
import { clusterFiles, hasClusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { DeploySteps, PlannedObjects } from "../../../cli/run/deploy-steps.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { deployedOf } from "../../../cli/state/deployed.ts";
import type { ExportedState } from "../../../cli/state/format.ts";
import { storedIn } from "../../../cli/state/format.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { revealed } from "../../../model/secret-marks.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { describeWait, readWaits } from "../operations/control-plane-waits.ts";
import { savedKeys } from "../operations/saved-keys.ts";
import { repositoryObjects } from "../resources/cluster-plan.ts";
import { hasOtherWriters } from "../resources/rollout-strategy.ts";

export default {
  objectsLeftToGit,
  awaitsObjects: lacksKeys,
  waitingChanges,
  /** The hosts for downstream machines follow maintenances and outages. */
  dependsOnHosts: ({ downstream }) => Boolean(downstream?.templates.length),
} satisfies DeploySteps;

function objectsLeftToGit({ downstream }: PlannedObjects): KubernetesObject[] {
  if (downstream?.delivery !== "git") return [];
  const credentials = downstream.clusters
    .flatMap(({ fromGit, secrets }) => (fromGit ? secrets : []))
    .map(({ name, namespace }) => ({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace } }));
  return [...repositoryObjects(downstream), ...credentials];
}

/** The copy of a downstream cluster's keys is encrypted even while it is empty. */
async function lacksKeys({ opened, state }: EngineStack): Promise<boolean> {
  const hasCopies = storedIn(opened)
    .ofType(types.localCommand)
    .some(({ name }) => name.endsWith("-keys"));
  if (!hasCopies) return false;
  const decrypted = revealed<ExportedState>(await state.read({ showSecrets: true }));
  return [...savedKeys(deployedOf(decrypted)).values()].includes("");
}

/** Describes the control planes that Git or a tenant has changed; undefined if the management cluster does not answer. */
async function waitingChanges(
  { plan, context, stack: name }: StackRun,
  stack: EngineStack,
): Promise<string[] | undefined> {
  const downstream = plan?.config.downstream;
  if (!downstream || !hasOtherWriters(downstream)) return [];
  const { folders } = context.engine;
  const kubeconfig = hasClusterFiles(folders, name, stack.opened)
    ? textOf(clusterFiles(folders, name).kubeconfig)
    : (await stack.outputs()).kubeconfig;
  if (typeof kubeconfig !== "string") return undefined;
  const waits = await observe(() => readWaits(LiveCluster.at(kubeconfig).kubectl, Object.keys(downstream.clusters)));
  return waits.isKnown ? waits.value.map((wait) => describeWait(name, wait)) : undefined;
}

function textOf(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
