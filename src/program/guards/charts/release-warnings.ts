/** Warns of changes that Kubernetes accepts, but that stop an application. */

import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { describeSetting } from "../../../model/answers.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { titleOf } from "../../../operations/charts/manifest.ts";
import { tryPods } from "../../../operations/charts/pod-security.ts";
import type { Mask } from "../../../operations/charts/secrecy.ts";
import type { UnusedClaim } from "../../../operations/charts/unused-claims.ts";
import type { PlannedRelease } from "../../charts/changed-releases.ts";
import { plannedNamespaces } from "./run-changes.ts";

/**
 * Warns of the pods of a release that the cluster would reject. It does not refuse, because a webhook or an exemption can
 * treat the real pod differently.
 */
export async function podWarnings(
  kubeconfig: KubeconfigText,
  { name, namespace, path, neighbors }: PlannedRelease,
  objects: readonly KubernetesObject[],
  mask: Mask,
): Promise<{ warnings: string[]; unchecked: string[] }> {
  const owned = plannedNamespaces(neighbors);
  const others = [...neighbors.flatMap((each) => [...each.objectsBefore, ...each.objects]), ...objects];
  const planned = [...owned, ...others.filter(({ kind }) => kind === "Namespace")];
  const answers = await observe(() => tryPods(kubeconfig, objects, planned));
  if (!answers.isKnown) return { warnings: [], unchecked: [`Pod Security is unknown: ${answers.reason}`] };
  const hasSetting =
    owned.some(({ metadata }) => metadata.name === namespace) &&
    !neighbors.some((each) => each.namespace.name === namespace && entryOf(each.name));
  const warnings = answers.value.forbidden.map(({ workload, reason }) => {
    const level = reason.includes('"restricted:') ? "baseline" : "privileged";
    const isOwn = hasSetting && workload.metadata.namespace === namespace;
    const hint = `correct the values of ${name}${isOwn ? `, or set ${describeSetting(`${path}.podSecurity`, level)}` : ""}`;
    return `${titleOf(workload)} will get no new pods, because they violate ${mask(reason)}; ${hint}`;
  });
  return { warnings, unchecked: answers.value.unchecked };
}

export function claimWarning({ namespace, name, user }: UnusedClaim): string {
  return `the upgrade removes ${user.kind} ${user.metadata.name}; its PVC ${namespace}/${name} stays until you delete it`;
}
