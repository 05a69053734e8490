/** Messages that say why a Helm release is refused, and how the user can proceed. */

import { engineNamespace } from "../../../addons/argocd.ts";
import { pauseStep } from "../../../addons/delivery/release-inputs.ts";
import { chartData, claimDeletionSteps, describeLoss, describeObjects } from "../../../addons/plan/lost-volumes.ts";
import { cli } from "../../../config/command-name.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import { shellWord } from "../../../model/shell-word.ts";
import type { Denial, Rejection } from "../../../operations/charts/compare.ts";
import type { Loss } from "../../../operations/charts/losses.ts";
import { hookEvents, isBuiltIn, titleOf } from "../../../operations/charts/manifest.ts";
import type { UnusedClaim } from "../../../operations/charts/unused-claims.ts";
import { keyOf, type PlannedRelease } from "../../charts/changed-releases.ts";
import { refusalOf } from "../../charts/render-release.ts";

/**
 * Refuses an upgrade that loses data, or warns if `allowDataLoss` allows that.
 * @param loss lists no volumes and instances if the cluster was not asked
 */
export function lossFinding(
  release: PlannedRelease,
  loss: Loss,
  { stack, allowDataLoss }: { stack: string; allowDataLoss: readonly string[] },
): Finding {
  const entry = chartData(release.name, loss.object, release.cluster);
  const change = `the upgrade of add-on ${keyOf(release)} ${effectOf(loss)}`;
  if (allowDataLoss.includes(entry))
    return finding.warning(change, { allowedBy: "allowDataLoss", effects: ["data-loss"] });
  return finding.refusal(refusalOf(stack, release.path, change, lossHint(release, loss, entry)));
}

export function lossHint(release: Pick<PlannedRelease, "application" | "cluster">, loss: Loss, entry: string): string {
  return `to keep the data, ${keepingStep(release, loss)}revert the change; or permanently delete the data with \`allowDataLoss: [${entry}]\``;
}

/** Returns a loss as the end of a sentence: `deletes PersistentVolumeClaim shop/data: 1 claim would lose ...`. */
export function effectOf({ object, isDeleted, volumes, instances }: Loss): string {
  const lost = instances.length > 0 ? describeObjects(object.metadata.name, instances) : describeLoss(volumes);
  const effect = volumes.length + instances.length > 0 ? `: ${lost}` : ", which can have data";
  return `${isDeleted ? "deletes" : "scales down"} ${titleOf(object)}${effect}`;
}

/** Refuses an upgrade after which an application would start without its data. */
export function unusedClaimFinding(
  release: PlannedRelease,
  unused: UnusedClaim,
  { stack, allowDataLoss }: { stack: string; allowDataLoss: readonly string[] },
): Finding {
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: unused.name } };
  const entry = chartData(release.name, claim, release.cluster);
  const change = `after the upgrade of add-on ${keyOf(release)}, ${describeUnused(unused)}`;
  if (allowDataLoss.includes(entry)) return finding.warning(change, { allowedBy: "allowDataLoss" });
  return finding.refusal(refusalOf(stack, release.path, change, unusedClaimHint(entry)));
}

/** Returns the end of a sentence: `no pod uses the PVC shop/data-db-0, which has the data of StatefulSet db`. */
export function describeUnused({ namespace, name, user }: UnusedClaim): string {
  return `no pod uses the PVC ${namespace}/${name}, which has the data of ${user.kind} ${user.metadata.name}`;
}

export function unusedClaimHint(entry: string): string {
  return `keep the earlier names and volumes in the values, or name the PVC there, often as \`existingClaim\`; or start without this data with \`allowDataLoss: [${entry}]\``;
}

function keepingStep(
  { application, cluster }: Pick<PlannedRelease, "application" | "cluster">,
  { object, isDeleted, volumes, instances }: Loss,
): string {
  if (!isDeleted) return "set its `persistentVolumeClaimRetentionPolicy.whenScaled` to `Retain` in the values, or ";
  // Don't suggest the annotation for a Helm hook, which it does not protect, or after an offline check, which would not
  // see it.
  if (hookEvents(object).length > 0 || volumes.length + instances.length === 0) return "";
  const annotation = application ? "argocd.argoproj.io/sync-options=Prune=false" : "helm.sh/resource-policy=keep";
  return `first run \`${commandFor("annotate", object)} ${annotation}\`${cluster ? ` in cluster ${cluster}` : ""}, or `;
}

function commandFor(verb: string, object: KubernetesObject): string {
  const { name, namespace } = object.metadata;
  const type = `${object.kind.toLowerCase()}${isBuiltIn(object) ? "" : `.${groupOf(object.apiVersion)}`}`;
  return `${cli("kubectl")} ${verb} ${type} ${shellWord(name)}${namespace ? ` --namespace ${namespace}` : ""}`;
}

export function rejectionRefusal(stack: string, release: PlannedRelease, rejection: Rejection | Denial): Finding {
  const { object, reason, isImmutable } = rejection;
  const subject = `${titleOf({ ...object, metadata: object })} of add-on ${keyOf(release)}`;
  const message = `Kubernetes ${isImmutable ? "cannot change" : "rejects"} ${subject}: ${reason}`;
  const hint = isImmutable
    ? `revert the change, or ${replacementSteps(release, rejection)}`
    : `correct the values or the chart${"reads" in rejection ? ", or first remove the cause in the cluster" : ""}`;
  return finding.refusal(refusalOf(stack, release.path, message, hint));
}

function replacementSteps({ cluster, application, source }: PlannedRelease, { object }: Rejection): string {
  const { kind } = object;
  if (kind.startsWith("PersistentVolume")) return claimDeletionSteps;
  const isCustom = !isBuiltIn({ ...object, metadata: object });
  const command = [
    commandFor("delete", { ...object, metadata: object }),
    // Orphan the dependents of a StatefulSet, because its retention policy can otherwise delete its PVCs.
    ...(kind === "StatefulSet" ? ["--cascade=orphan"] : []),
  ].join(" ");
  const metadata = { name: application, namespace: engineNamespace };
  const steps = [
    isCustom || kind === "CustomResourceDefinition" ? "back up the data that is deleted with it, " : "",
    application ? (source === "git" ? "pause Argo CD, " : pauseStep({ kind: "Application", metadata })) : "",
    `run \`${command}\`${cluster ? ` in cluster ${cluster}` : ""}, `,
    kind === "StatefulSet" ? "enlarge its claims if their size changes, delete its pods if its selector changes, " : "",
  ];
  return `${steps.join("")}then run \`up\` again`;
}
