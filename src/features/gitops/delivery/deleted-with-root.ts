/**
 * An adopted root Kustomization or Application can apply the user's applications, and delete them with itself.
 * Source: github.com/fluxcd/kustomize-controller, internal/controller/kustomization_controller.go (`finalize`),
 * docs/spec/v1/kustomizations.md (`flux-client-side-apply`).
 */
import { cli } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import {
  idOfObject,
  isPruneDisabled,
  placeOf,
  readersIn,
  readerWith,
} from "../../../operations/observed/gitops-objects.ts";
import { originOf } from "../../../operations/observed/origin.ts";
import { fluxNamespaceName } from "./flux.ts";
import { deletesDelivered } from "./from-git.ts";

/** Types whose deletion stops an application, or can delete data. */
export const applicationTypes: readonly string[] = [
  "kustomizations.kustomize.toolkit.fluxcd.io",
  engineTypes.flux,
  "namespaces",
  "persistentvolumeclaims",
  "clusters.postgresql.cnpg.io",
  "deployments.apps",
  "statefulsets.apps",
  "daemonsets.apps",
];

/** Returns why the root Kustomization must stay; undefined if it can go. @param objects of {@link applicationTypes} */
export function deletedWithRootProblem(objects: readonly KubernetesObject[]): string | undefined {
  const name = fluxNamespaceName;
  const root = objects.find((each) => each.kind === "Kustomization" && placeOf(each) === `${name}/${name}`);
  if (!root || !deletesObjects(root)) return undefined;
  const readers = readersIn("flux", [root]);
  const lost = objects
    .filter((each) => each !== root && readers.some(({ prunable }) => prunable.has(idOfObject(each))))
    .filter((each) => originOf(each).kind !== "orrery" && !isPruneDisabled("flux", each))
    .filter((each) => each.kind !== "Kustomization" || deletesObjects(each))
    .map((each) => `${each.kind} ${placeOf(each)}`);
  if (lost.length === 0) return undefined;
  // After `flux bootstrap`, the root applies itself, and would at once remove a field of kubectl's own manager.
  const patch = `patch kustomization ${name} -n ${name} --field-manager=flux-client-side-apply --type merge --patch '{"spec":{"deletionPolicy":"Orphan"}}'`;
  return `cannot remove Flux or its repository, because that deletes your ${joinTruncated(lost, 3)}; to keep them, first run: ${cli("kubectl")} ${patch}`;
}

function deletesObjects(kustomization: KubernetesObject): boolean {
  const policy = valueAt(kustomization, ["spec", "deletionPolicy"]) ?? "MirrorPrune";
  return policy === "MirrorPrune" ? valueAt(kustomization, ["spec", "prune"]) === true : policy !== "Orphan";
}

/** Returns why the root Application must stay; undefined if it can go. Only a user gives it the deletion finalizer. */
export function deletedWithRootApplicationProblem(applications: readonly KubernetesObject[]): string | undefined {
  const root = applications.find((each) => each.kind === "Application" && placeOf(each) === "argocd/apps");
  if (!root || !deletesDelivered(root)) return undefined;
  const readers = readersIn(
    "argocd",
    applications.filter(({ kind }) => kind === "Application"),
  );
  if (readersIn("argocd", [root]).every(({ prunable }) => prunable.size === 0)) return undefined;
  const patch = `patch application apps -n argocd --type merge --patch '{"metadata":{"finalizers":null}}'`;
  // Argo CD would add the finalizer again.
  const inGit = readerWith(root, readers) ? "remove the finalizer from its manifest in Git, push that, and " : "";
  return `cannot remove Argo CD or its repository, because the finalizer of the Application argocd/apps deletes all that it applies; to keep that, first ${inGit}run: ${cli("kubectl")} ${patch}`;
}
