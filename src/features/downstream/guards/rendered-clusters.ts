/** Refuses commits with which Argo CD or Flux would delete downstream clusters, or replace their machines. */
import type { KubernetesObject } from "../../../addons/addon.ts";
import { downstreamData } from "../../../addons/plan/lost-volumes.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { askAll, type GuardName } from "../../../model/guards.ts";
import type { Verdict } from "../../../model/verdict.ts";
import { isPruneDisabled } from "../../../operations/observed/gitops-objects.ts";
import { stepProblem } from "../../../program/plan/guards/upgrades/version-changes.ts";
import { checksumsFile, imagesFolder } from "../../../util/checksums.ts";
import type { Commit } from "../../gitops/cli/render/render-steps.ts";
import { isHandedBack, objectsIn } from "../../gitops/delivery/rendered-objects.ts";
import { keepsNodes } from "../plan/fixed-addresses.ts";
import { deployedDownstream } from "../resources/deployed.ts";

type Files = Readonly<Record<string, string>>;

const clusterGuards: Partial<Record<GuardName<"render">, (commit: Commit) => string | undefined>> = {
  "render-clusters": ({ leaving, plan }) => removedClustersProblem(leaving, plan.config),
  "render-form": ({ again, next }) => formProblem(again, next),
  "render-versions": ({ again, next }) => versionsProblem(again, next),
  "render-digests": ({ again, next }) => lostDigestsProblem(again, next),
};

export function renderedClusterVerdicts(commit: Commit): Verdict[] {
  return askAll(clusterGuards, commit);
}

/** Rejects the deletion of downstream clusters that the stack file does not allow, because Argo CD would prune them. */
export function removedClustersProblem(
  leaving: Files,
  { downstream, allowDataLoss }: ClusterConfig,
): string | undefined {
  const lost = Object.values(leaving)
    .flatMap(objectsIn)
    .filter((object) => isCluster(object) && !isPruneDisabled("argocd", object))
    .map(({ metadata }) => metadata.name)
    .filter((name) => !(name in (downstream?.clusters ?? {})) && !allowDataLoss.includes(downstreamData(name)));
  if (lost.length === 0) return undefined;
  return `${lost.join(", ")}: Flux or Argo CD would delete all machines and their data; add the cluster again, or delete it permanently with \`allowDataLoss: [${lost.map(downstreamData).join(", ")}]\` in the stack file`;
}

/**
 * Rejects changes to the kind of object that describes a cluster, or to the owner of its namespace, because Argo CD would prune the old one with all
 * machines.
 */
export function formProblem(before: Files, after: Files): string | undefined {
  const leaving = Object.entries(before).flatMap(([path, text]) => {
    if (!/\/downstream\/[^/]+\.yaml$/.test(path)) return [];
    const next = objectsIn(after[path] ?? "").map(identity);
    return objectsIn(text).filter((object) => !next.includes(identity(object)));
  });
  const namespaces = leaving.filter((object) => object.kind === "Namespace" && !isHandedBack(object));
  const [setting, objects] = namespaces.length > 0 ? ["takesOver", namespaces] : ["writeAs", leaving.filter(isCluster)];
  const moved = objects.map(({ metadata }) => metadata.name);
  if (moved.length === 0) return lostAutoscalerProblem(leaving, after);
  return `cannot change ${setting} of ${moved.join(", ")} while Git applies it, because Flux or Argo CD would delete all machines; first return to \`delivery: direct\`: docs/downstream-clusters.md, Return to Pulumi`;
}

/** Flux keeps the namespace of a cluster, but would uninstall an autoscaler that Pulumi or Argo CD has taken over. */
function lostAutoscalerProblem(leaving: readonly KubernetesObject[], after: Files): string | undefined {
  const isAutoscaled = (name: string): boolean =>
    Object.entries(after).some(
      ([path, text]) => path.endsWith(`/downstream/${name}.yaml`) && text.includes("autoscaler-node-group-max-size"),
    );
  const lost = leaving
    .filter((object) => object.kind === "HelmRelease" && !isHandedBack(object))
    .map(({ metadata }) => metadata.name.replace(/-autoscaler$/, ""))
    .filter(isAutoscaled);
  if (lost.length === 0) return undefined;
  return `Flux would uninstall the autoscaler of ${lost.join(", ")}; before you remove takesOver or enable Argo CD, return to \`delivery: direct\`: docs/downstream-clusters.md, Return to Pulumi`;
}

/** Rejects versions and networks that downstream clusters cannot change to, compared with the last rendering. */
function versionsProblem(before: Files, after: Files): string | undefined {
  const [old, next] = [before, after].map((files) => {
    const texts = Object.entries(files).filter(([path]) => /\/downstream\/[^/]+\.yaml$/.test(path));
    return deployedDownstream(texts.flatMap(([, text]) => objectsIn(text)));
  });
  const reasons = [...(old ?? [])].flatMap(([name, versions]) =>
    (["talos", "kubernetes"] as const).flatMap((part) => {
      const wanted = next?.get(name)?.[part];
      const problem = wanted === undefined ? undefined : stepProblem(name, part, versions[part], wanted);
      return problem ? `${problem.message} (found ${wanted}, expected ${problem.allowed})` : [];
    }),
  );
  for (const [name, before] of old ?? []) {
    const wanted = next?.get(name);
    const fixed = ["vip", "pods", "services", "infrastructure", "vlanId", "gateway", "vmNetwork"] as const;
    if (!wanted || (fixed.every((key) => wanted[key] === before[key]) && keepsNodes(before, wanted.nodes))) continue;
    reasons.push(
      `the machines of ${name} cannot move: restore its id, its network, its infrastructure, downstream.network and downstream.harvester.network`,
    );
  }
  return reasons.join("; ") || undefined;
}

/**
 * Rejects files without the digest of an installer that the current files have, because the machines would be replaced.
 */
function lostDigestsProblem(before: Files, after: Files): string | undefined {
  const lost = Object.entries(before).flatMap(([path, text]) => {
    const references = [...text.matchAll(/([\w./-]+:[\w.-]+)@sha256:[0-9a-f]{64}/g)].map(
      ([, reference = ""]) => reference,
    );
    const words = (after[path] ?? "").split(/[\s"]+/);
    return references.filter((reference) => words.includes(reference));
  });
  if (lost.length === 0) return undefined;
  return `${imagesFolder}/${checksumsFile} does not have the digest of ${[...new Set(lost)].join(", ")}, so the machines of downstream clusters would be replaced; restore the file from the last rendered commit`;
}

function isCluster({ apiVersion, kind }: KubernetesObject): boolean {
  return kind === "TenantCluster" || (kind === "Cluster" && apiVersion.startsWith("cluster.x-k8s.io/"));
}

function identity({ kind, metadata }: KubernetesObject): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`;
}
