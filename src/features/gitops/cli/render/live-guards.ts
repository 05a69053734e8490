/** Applies the guards of `up` to a commit. They need the state and the running cluster. */

import { lossReader, lossVerdict } from "../../../../addons/delivery/deletion-hook.ts";
import { deployedNamespaces, withDeployedNamespaces } from "../../../../addons/plan/addon-namespaces.ts";
import { deletionRiskOf } from "../../../../addons/plan/lost-volumes.ts";
import { catalogue } from "../../../../catalogue/index.ts";
import type { UncheckedRelease } from "../../../../model/chart-changes.ts";
import { type Deployed, groupOf, type KubernetesObject } from "../../../../model/facts.ts";
import { concludeOne, textsOf } from "../../../../model/findings.ts";
import { decided, waitsForGit } from "../../../../model/guards.ts";
import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import {
  allowed,
  type ReportedVerdict,
  refusedIf,
  stopsRun,
  unknown,
  type Verdict,
} from "../../../../model/verdict.ts";
import { keepClaims } from "../../../../operations/charts/kept-claims.ts";
import { downstreamKubeconfig } from "../../../../operations/managed/downstream-cluster.ts";
import { clusterInState } from "../../../../operations/observed/deployed-nodes.ts";
import type { GitReader } from "../../../../operations/observed/gitops-objects.ts";
import { checkRenderedHazards } from "../../../../program/guards/live-hazards.ts";
import { chartReader } from "../../../../program/guards/references/chart-providers.ts";
import type { InGit } from "../../../../program/guards/references/deliveries.ts";
import { checkUsedObjects } from "../../../../program/guards/references/used-objects.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { repositoryFolders } from "../../delivery/repository-folders.ts";
import { gitReaders } from "../../operations/git-readers.ts";
import { foregroundProblem, ownsMachines } from "./foreground-pruning.ts";
import { addonOfFile, leavingObjects } from "./push-order.ts";
import type { RenderPlan } from "./render-stack.ts";
import { renderSteps } from "./render-steps.ts";
import type { FileChanges } from "./repository.ts";

/** Returns the refusals of a preview that pushing the commit would not resolve. */
export function lastingRefusals(verdicts: readonly ReportedVerdict[]): ReportedVerdict[] {
  return verdicts.filter((each) => stopsRun(each) && !waitsForGit(each));
}

/**
 * Checks whether data is lost when Argo CD or Flux prunes the objects that a commit removes. This must happen before
 * the push, because no Pulumi hook runs for those deletions.
 */
export async function prunedDataVerdicts(
  plan: RenderPlan,
  changes: FileChanges,
  deployed: Deployed,
): Promise<Verdict[]> {
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined) return [];
  const { facts, addons, config, earlier } = plan;
  // Treat all namespaces as kept. Those that `up` deletes are checked by its preview.
  const isKept = (): boolean => true;
  const lossOf = lossReader(true, isKept);
  const verdicts: Verdict[] = [];
  for (const { path, object, isPruned } of leavingObjects(earlier, changes)) {
    if (!isPruned || path.includes("/downstream/")) continue;
    const namespaces = deployedNamespaces(objectsIn(earlier[path] ?? "") as never);
    const known = withDeployedNamespaces(catalogue(), (name) => namespaces.get(name));
    const risk = deletionRiskOf(
      {
        ...object.metadata,
        kind: object.kind,
        group: groupOf(object.apiVersion),
        resource: "",
        addon: addonOfFile(plan, path),
      },
      { cluster: facts.name, addons, catalogue: known, allowDataLoss: config.allowDataLoss, isKept },
    );
    if (risk && !risk.isAllowed)
      verdicts.push(decided("addon-deletion", lossVerdict(risk, await observe(() => lossOf(risk, kubeconfig)))));
  }
  return [...verdicts, await pruningVerdict(plan, changes, () => gitReaders(kubeconfig, ["argocd"]))];
}

/** Checks that Argo CD drains the machines that a commit removes. The Applications of the add-on argocd always do. */
export async function pruningVerdict(
  { config, earlier }: Pick<RenderPlan, "config" | "earlier">,
  changes: FileChanges,
  readApplications: () => Promise<GitReader[]>,
): Promise<Verdict> {
  const pruned = leavingObjects(earlier, changes).flatMap(({ object, isPruned }) =>
    isPruned && ownsMachines(object) ? object : [],
  );
  const hasArgo = config.provided.includes("delivery:argocd") || Boolean(config.addons.argocd);
  if (pruned.length === 0 || !hasArgo) return decided("render-pruning", allowed);
  const seen = await observe(readApplications);
  return decided(
    "render-pruning",
    seen.isKnown ? refusedIf(foregroundProblem(pruned, seen.value)) : unknown(seen.reason),
  );
}

/** Checks whether a commit takes away something that live objects use. The state lacks what only Git manages. */
export async function usedObjectsVerdict(
  plan: RenderPlan,
  deployed: Deployed,
  project: string,
  warn: (text: string) => void,
): Promise<Verdict> {
  const options = { inGit: objectsInGit(plan), readChart: chartReader(project) };
  const findings = await checkUsedObjects(plan, deployed, options);
  for (const text of textsOf(findings, "warning")) warn(text);
  return concludeOne("used-objects", findings, true);
}

/** Checks the settings whose harm depends on the running cluster. An unknown answer stops the commit, like an `up`. */
export async function hazardsVerdict(plan: RenderPlan, deployed: Deployed): Promise<Verdict> {
  const inGit = [...Object.values(plan.earlier).flatMap(objectsIn), ...(plan.generated ?? [])];
  return concludeOne("hazards", await checkRenderedHazards(plan, deployed, inGit));
}

export function objectsInGit(plan: Pick<RenderPlan, "facts" | "addons" | "earlier" | "generated">): InGit {
  const { facts, addons, earlier, generated = [] } = plan;
  const folders = repositoryFolders(facts.name, addons);
  const filesIn = (...wanted: string[]): [string, string][] =>
    Object.entries(earlier).filter(([path]) => wanted.some((folder) => path.startsWith(`${folder}/`)));
  const objectsOf = (files: [string, string][]): KubernetesObject[] => files.flatMap(([, text]) => objectsIn(text));
  const own = filesIn(folders.argocd, folders.flux, folders.fluxObjects).filter(
    ([path]) => !path.includes("/downstream/"),
  );
  const byAddon = Map.groupBy(own, ([path]) => addonOfFile(plan, path));
  return {
    addons: new Map([...byAddon].map(([addon, files]) => [addon, objectsOf(files)])),
    downstream: [...objectsOf(filesIn(folders.downstream)), ...generated],
  };
}

/**
 * Protects the claims of releases as `up` does, before a commit upgrades them.
 * @returns a warning for each downstream cluster in which that fails. The commit can be its repair
 * @throws Error if it fails in the stack's own cluster
 */
export async function protectClaims(
  own: string,
  releases: readonly UncheckedRelease[],
  deployed: Deployed,
): Promise<string[]> {
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined) return [];
  const warnings: string[] = [];
  for (const [cluster, group] of Map.groupBy(releases, (release) => release.cluster)) {
    try {
      await keepClaims(
        cluster ? await downstreamKubeconfig(clusterInState(deployed, own), cluster, 30) : kubeconfig,
        group,
      );
    } catch (error) {
      if (!cluster) throw error;
      const names = group.map(({ name }) => `${cluster}/${name}`).join(", ");
      warnings.push(`the push does not protect the claims of ${names}: ${messageOf(error)}`);
    }
  }
  return warnings;
}

/** Returns the previously rendered files of clusters that were never created. Any change to them is harmless. */
export async function unappliedFiles(plan: RenderPlan, deployed: Deployed): Promise<string[]> {
  if (!deployed.hasSecrets) return Object.keys(plan.earlier);
  return (await Promise.all(renderSteps().map(async (each) => (await each.unapplied?.(plan, deployed)) ?? []))).flat();
}
