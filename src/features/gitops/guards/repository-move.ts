/**
 * Argo CD and Flux delete every object that their new repository, branch or folder lacks. The program cannot read Git, so
 * a move that can delete data needs the check of `up --push`, or the user's word. Other objects only need a
 * confirmation, because Helm or Kustomize can generate them.
 */

import { stackFileCommand } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { describeAcceptance } from "../../../model/answers.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { idOfObject, type ObjectIdentity, placeOf } from "../../../operations/observed/gitops-objects.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { missingConsent } from "../../../program/plan/guards/one-run-risks.ts";
import { storedGuardSettings } from "../../../program/read/guard-settings.ts";
import { sha256 } from "../../../util/checksums.ts";
import { changesSource, engineObjects, sourceOf } from "../delivery/git-source.ts";
import { enginesWithGit, gitReaders } from "../operations/git-readers.ts";

/** Kinds whose deletion can delete data, directly or through the objects that they manage. */
const withData =
  /_(PersistentVolumeClaim|Namespace|CustomResourceDefinition|Cluster|TenantCluster|Application|ApplicationSet|HelmRelease|Kustomization)$/;

/** @param copied objects in the new location, if `up --push` has read that one but not the old one */
export async function checkRepositoryMove(
  { facts, config, addons }: Pick<ClusterPlan, "facts" | "config" | "addons">,
  deployed: Pick<Deployed, "resources" | "kubeconfig">,
  copied?: readonly ObjectIdentity[],
): Promise<Finding[]> {
  if (!changesSource({ addons }, deployed)) return [];
  const objects = engineObjects(addons);
  const name = `move-${sha256(objects.map(sourceOf).join()).slice(0, 8)}`;
  const risk = missingConsent(name, config, storedGuardSettings(deployed.resources));
  const kubeconfig = deployed.kubeconfig?.();
  if (kubeconfig === undefined || risk === undefined) return [];
  const push = `then run ${stackFileCommand(`up ${hintedStack(facts.name)} --push`)}, which checks them`;
  const wayOut = copied
    ? `the old repository cannot be read, so copy all files of the cluster there; if Helm or Kustomize generates these objects, compare the files yourself, and ${describeAcceptance(risk)}`
    : `copy all files of the cluster there, ${push}, or ${describeAcceptance(risk)}`;
  const seen = await observe(() => gitReaders(kubeconfig, enginesWithGit(addons)));
  if (!seen.isKnown) return [finding.unknown(`the repository changes, and ${seen.reason}; ${wayOut}`)];
  const own = objects.map(({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`);
  const hasSet = objects.some(({ kind }) => kind === "ApplicationSet");
  // An Application with its own file has its own source, which does not move.
  const inFiles = (copied ?? []).map((object) => `${object.kind} ${placeOf(object)}`);
  const atRisk = seen.value
    .filter(({ name }) => own.includes(name) || (hasSet && !inFiles.includes(name)))
    .flatMap(({ prunable }) => [...prunable]);
  const missing = withoutFiles(atRisk, copied ?? []);
  const data = missing.filter((id) => withData.test(id)).map((id) => `${id.split("_").at(-1)} ${id.split("_")[1]}`);
  if (data.length > 0) {
    const text = `cannot change the repository, branch or folder, because that deletes the ${joinTruncated([...new Set(data)], 3)} unless the new one has their files; ${wayOut}`;
    return [finding.refusal(text)];
  }
  if (missing.length === 0) return [];
  const hint = copied
    ? "the old repository cannot be read, so check that you have copied or generate them"
    : `copy all files of the cluster there, ${push}`;
  const text = `the move deletes the ${joinTruncated(missing.map(nameOf), 20)}, unless the new repository, branch or folder has them; ${hint}`;
  return [finding.warning(text, { effects: ["prune"] })];
}

function nameOf(id: string): string {
  const [namespace, name] = id.split("_");
  return `${id.split("_").at(-1)} ${namespace ? `${namespace}/` : ""}${name}`;
}

/** Kustomize and the engines can add a namespace, so a manifest without one stands for one object in any namespace. */
function withoutFiles(ids: string[], copied: readonly ObjectIdentity[]): string[] {
  const unused = copied.map(idOfObject);
  const take = (id: string): boolean => unused.includes(id) && unused.splice(unused.indexOf(id), 1).length > 0;
  return [...new Set(ids)].filter((id) => !take(id)).filter((id) => !take(id.replace(/^[^_]*/, "")));
}
