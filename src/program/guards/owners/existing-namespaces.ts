/** Decides how a new add-on uses a namespace that the stack has not created. Pure functions. */

import { isByPulumi } from "../../../addons/delivery/delivery.ts";
import { type Footprint, objectOf, type Question } from "../../../addons/ownership/footprints.ts";
import type { Owners } from "../../../addons/ownership/owners.ts";
import { isStricter, levelLabel } from "../../../addons/plan/namespaces.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { cli } from "../../../config/command-name.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { idOfObject } from "../../../operations/observed/gitops-objects.ts";

interface NamespaceUse {
  name: string;
  /**
   * Whether the add-on uses the namespace without changing it. False if the add-on may take it over, and needs another
   * Pod Security level to run.
   */
  isKept: boolean;
  refusals: Problem[];
  warnings: Problem[];
}

/** Returns undefined if the add-on's namespace does not exist, or is the stack's own. */
export function namespaceUse(footprint: Footprint, owners: Owners, question: Question): NamespaceUse | undefined {
  const { name: addon, path, namespace, delivery } = footprint;
  const live = namespace && owners.inventory.objects.get(idOfObject(objectOf("v1", "Namespace", namespace.name)));
  if (!live || live.metadata.deletionTimestamp) return undefined;
  const { name } = namespace;
  const label = live.metadata.labels?.[levelLabel];
  // The namespace is the stack's own: an interrupted run, or Argo CD or Flux from the rendered files, has created it
  // with the planned level.
  if (label === namespace.level && owners.owns(live, addon)) return undefined;

  const setting = (key: string): unknown => valueAt(question.entries, [addon, key]);
  // Without a label, Talos' default Pod Security level applies.
  const level = label ?? "baseline";
  const isTooStrict = isStricter(level, namespace.needed);
  // For a user's own add-on without `podSecurity`, the needed level is only an assumption.
  const isNeedKnown = setting("podSecurity") !== undefined || catalogue().some((each) => each.name === addon);
  const exists = `the namespace ${name} already exists with the pod security level ${level}`;
  if (isTooStrict && !namespace.isKept && canTakeOver(addon, name, owners, question)) {
    const message = `${exists}; \`up\` takes it over, and sets the level ${namespace.level}`;
    return { name, isKept: false, refusals: [], warnings: [{ path, message }] };
  }
  const ofLevel = problemIf(isTooStrict, {
    path,
    message: `${exists}, but the add-on ${isNeedKnown ? "needs" : "may need"} ${namespace.needed}`,
    hint: `to change the level, run ${cli("kubectl")} label namespace ${name} ${levelLabel}=${namespace.needed} --overwrite`,
  });
  // `render` does not ask the cluster, so the user must set `keepNamespace` to keep the namespace's labels.
  const ofGit = problemIf(!isByPulumi(delivery) && setting("keepNamespace") !== true, {
    path,
    message: `${exists}, and the files of \`render\` would change its labels`,
    hint: `set ${path}.keepNamespace to true before you render them`,
  });
  const isNew = !question.stored.addons.includes(addon);
  const refusals = [
    ...(isNew && isNeedKnown && namespace.needed === "privileged" ? ofLevel : []),
    ...(isNew && footprint.fromGit && level !== namespace.level ? ofGit : []),
  ];
  return { name, isKept: true, refusals, warnings: [...ofLevel, ...ofGit].filter((each) => !refusals.includes(each)) };
}

/**
 * Returns whether an add-on may take over an existing namespace: with `adopt`, or if the namespace has no workloads and
 * the user only created it for the add-on's `existingSecrets`.
 */
function canTakeOver(addon: string, namespace: string, { inventory }: Owners, question: Question): boolean {
  const isIdle = !inventory.workloads.some(({ metadata }) => metadata.namespace === namespace);
  return question.adopt.includes(addon) || (isIdle && question.existingSecrets?.includes(addon) === true);
}
