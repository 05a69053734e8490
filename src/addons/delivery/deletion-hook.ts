/**
 * The Pulumi hook that refuses to delete an add-on's resource if that would lose data, or if only Git manages the
 * object now. The same check runs in the preflight, which predicts the deletions before a run changes anything.
 */

import * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../catalogue/index.ts";
import { cli, stackFileCommand } from "../../config/command-name.ts";
import { type Deployed, groupOf } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { errorBehind, type Observation, observe } from "../../model/observation.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { isPartOf } from "../../model/urn.ts";
import { allowed, refused, type Verdict } from "../../model/verdict.ts";
import { releaseContaining } from "../../operations/addons/adopted-objects.ts";
import { readHistory, replacedReleaseProblem } from "../../operations/addons/replaced-release.ts";
import { readNames } from "../../operations/clients/persistent-volumes.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import { programObjects } from "../../operations/guards/own-objects/program-objects.ts";
import { deletionProblem } from "../../operations/guards/own-objects/second-owner.ts";
import { type Guard, guardHook, kubeconfigFor, type Step } from "../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { readNamespace } from "../../operations/observed/namespace-contents.ts";
import { withOwnerReleases } from "../../operations/observed/storage/claim-releases.ts";
import { readVolumes, type Volume } from "../../operations/observed/storage/claimed-volumes.ts";
import type { KubernetesObject } from "../addon.ts";
import type { StoredObjects } from "../ownership/footprints.ts";
import { namespaceDeletionProblem } from "../ownership/user-objects.ts";
import { withDeployedNamespaces } from "../plan/addon-namespaces.ts";
import {
  type Context,
  type Deletion,
  type DeletionRisk,
  deletionRiskOf,
  describeLoss,
  describeObjects,
} from "../plan/lost-volumes.ts";
import { isKeptNamespace } from "../plan/namespaces.ts";
import { objectId, ownedByGit } from "./engine-objects.ts";
import { isObjectResource, otherResourceOf, plannedObjects } from "./moved-objects.ts";
import { isKeptNamespaceResource, keptNamespaceResource } from "./object-names.ts";

export interface PlatformHookArgs extends Omit<Context, "catalogue"> {
  kubeconfig: pulumi.Output<string>;
  deployed: DeployedStack;
  namespaceOf?: Deployed["namespaceOf"];
  stored: StoredObjects;
  /** Former names of the resources whose objects move to another add-on. @default none */
  movedFrom?: readonly string[];
}

/**
 * Creates a `beforeDelete` hook for all resources of add-ons. A preview reports what `up` will reject.
 * @param name of the hook, which existing state refers to
 */
export function keepHook(name: string, args: PlatformHookArgs): pulumi.ResourceHook {
  const early = keepGuard(args, true);
  args.deployed.preflight?.beforeDeletions(async (step) => (isAddonResource(step) ? early(step) : allowed));
  return guardHook("addon-deletion", name, keepGuard(args, pulumi.runtime.isDryRun()));
}

/**
 * Returns whether a stored resource has the deletion hooks of add-ons. Three kinds have none: the chart sources and
 * values for Flux or Sveltos, namespaces with `keepNamespace`, and the objects that a disabled Cilium leaves behind.
 */
export function isAddonResource({ urn, type, name }: Step): boolean {
  const isWithoutHooks =
    /-(helmrepository|ocirepository|configmap)$/.test(name) ||
    /-cilium-cilium/.test(name) ||
    isKeptNamespaceResource(name);
  // A Helm release always has hooks. It is named after its add-on, which can match the patterns above by chance.
  const hasHooks = type === types.helmRelease || !isWithoutHooks;
  return isPartOf(urn, types.platformAddons) && isOfFamily(type, "kubernetes") && hasHooks;
}

/**
 * Returns the check for one deletion. It refuses to delete an object that Git, another resource or a chart now manages,
 * and to delete data unless `allowDataLoss` lists it.
 * @param isAhead true in a preview or preflight, where nothing is deleted between the steps, so all steps can share one
 * read of the volumes and one verdict
 */
function keepGuard(args: PlatformHookArgs, isAhead: boolean): Guard {
  const preview = pulumi.runtime.isDryRun();
  const info = hookLog("info");
  let hasNamedGit = false;
  const managedByGit = new Set(ownedByGit(args.addons).map(objectId));
  const configuration = kubeconfigFor(args.kubeconfig);
  const { cluster, stored } = args;
  const isKept = (namespace: string): boolean =>
    isKeptNamespace(namespace, args.addons) || args.deployed.has(keptNamespaceResource(cluster, namespace));
  const lossOf = lossReader(isAhead, isKept);
  const planned = plannedObjects(cluster, args.addons);
  const objects = programObjects();
  const verdicts = new Map<string, Verdict>();
  // A disabled Cilium stays installed.
  const isUninstalled = (addon: string): boolean =>
    addon !== "cilium" && !args.addons.some(({ name }) => name === addon);

  return async (step) => {
    const { urn, name: resource, oldInputs = {} } = step;
    if (args.deployed.isDestroyed) return allowed;
    if ("kind" in oldInputs && managedByGit.has(objectId(oldInputs as KubernetesObject))) {
      if (!preview) {
        return refused(
          `${step.early ? `${resource}: ` : ""}only Git manages it now, so it must be kept; remove it from Pulumi's state instead: run ${stackFileCommand("up")}, or ${cli("pulumi")} state delete '${urn}' --target-dependents`,
        );
      }
      // A preview only prints a notice. `orrery up` sees the same deletions in its preview, and then removes these
      // resources from the state instead of deleting them.
      if (!hasNamedGit) info(gitWarning());
      hasNamedGit = true;
      return allowed;
    }
    const deletion = deletionOf(resource, oldInputs);
    // With a new `keepNamespace`, the namespace's resource gets another name through an alias. The preflight does not
    // follow that alias and predicts a deletion, which is allowed because it never happens.
    if (step.early && resource === `${cluster}-namespace-${deletion.name}` && isKept(deletion.name)) return allowed;
    if (args.movedFrom?.includes(resource)) {
      if (step.early) return allowed;
    } else if (isObjectResource(cluster, resource, oldInputs)) {
      const other = otherResourceOf(resource, { ...oldInputs, ...step.oldOutputs }, planned);
      if (other !== undefined) {
        return refused(
          `cannot delete ${deletion.kind} ${deletion.name}: the program still contains it as ${other}; remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}' --target-dependents`,
        );
      }
      // Refuse to delete an object that a chart has taken over. Charts are upgraded before Pulumi deletes anything, so
      // this can only be checked at the real deletion, not in a preview or preflight.
      const isLeaving = !isAhead && !planned.has(resource) && deletion.kind !== "Namespace";
      const config = isLeaving ? await configuration(step) : undefined;
      const release = config && (await releaseContaining(oldInputs, config));
      if (args.addons.some(({ name, chart }) => chart && name === release)) {
        return refused(
          `cannot delete ${deletion.kind} ${deletion.name}: the chart of ${release} now contains it; remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}'`,
        );
      }
    }
    // A chart that moves to another delivery (Argo CD, Flux or Sveltos) stays installed, so objects from the user's
    // program that rely on it need no check.
    const isHandedOver = step.type === types.helmRelease && !isUninstalled(String(oldInputs.name));
    const ofUser =
      !step.early && !isHandedOver && args.deployed.isReplaced() && (await deletionProblem(objects, step, "addon"));
    if (ofUser) return refused(ofUser);
    if (step.type === types.helmRelease && isUninstalled(String(oldInputs.name))) {
      const [config, place] = [await configuration(step), { name: oldInputs.name, namespace: oldInputs.namespace }];
      const history = config ? await observe(() => readHistory(config, place)) : undefined;
      // If Helm's history cannot be read, fail only at the real deletion. A preview or preflight continues, because
      // this run may repair the cluster.
      if (history?.isKnown === false && !isAhead) throw errorBehind(history);
      const problem = history?.isKnown && replacedReleaseProblem(urn, place, history.value);
      if (problem) return refused(problem);
    }
    const risk = deletionRiskOf(deletion, {
      ...args,
      isKept,
      catalogue: withDeployedNamespaces(catalogue(), args.namespaceOf),
    });
    if (!risk || (risk.isPlanned && !args.deployed.isReplaced())) return allowed;
    if (risk.isPlanned && deletion.kind === "Namespace") {
      // The state contains the same namespace under an old resource name.
      return refused(
        `cannot delete ${risk.subject}: the program still contains it; remove the old resource from Pulumi's state instead: ${cli("pulumi")} state delete '${urn}'`,
      );
    }
    const config = await configuration(step);
    if (config === undefined) return allowed;
    const loss = await observe(() => lossOf(risk, config));
    // An add-on and its namespace lose the same volumes, so both get the same verdict.
    const key = `${risk.isAllowed} ${loss.isKnown ? loss.value : `${risk.hint} ${loss.reason}`}`;
    const verdict = verdicts.get(key) ?? lossVerdict(risk, loss);
    verdicts.set(key, verdict);
    if (deletion.kind !== "Namespace" || !loss.isKnown || verdict.kind === "refused") return verdict;
    const problem = namespaceDeletionProblem(cluster, urn, await readNamespace(config, deletion.name), stored);
    return problem ? refused(problem) : verdict;
  };
}

export function lossVerdict(
  { subject, isAllowed, hint }: DeletionRisk,
  loss: Observation<string | undefined>,
): Verdict {
  const deleted = `the data of ${subject} is permanently deleted`;
  if (!loss.isKnown) {
    const text = `${isAllowed ? `${deleted} once Kubernetes answers` : `${subject} is not deleted while its volumes are unknown`}: ${loss.reason}`;
    return { kind: "unknown", text, ...(isAllowed && { losesData: true }) };
  }
  if (loss.value === undefined) return allowed;
  if (!isAllowed) return refused(`cannot delete ${subject}: ${loss.value}; ${hint}`);
  return { kind: "overridden", setting: "allowDataLoss", text: `${deleted}: ${loss.value}`, losesData: true };
}

const gitWarning = (): string =>
  `\`pulumi up\` rejects the deletion of objects that only Git manages now; ${stackFileCommand("up")} removes them from Pulumi's state instead`;

/**
 * Returns a function that describes which data a deletion would lose; undefined if none. Deletions that are checked at
 * the same time share one read of the volumes.
 */
export function lossReader(
  readsOnce: boolean,
  isKept: (namespace: string) => boolean,
): (risk: DeletionRisk, kubeconfig: KubeconfigText) => Promise<string | undefined> {
  const purpose = "cannot check which data would be lost";
  let read: Promise<Volume[]> | undefined;
  return async ({ isLost, deletedTypes }, config) => {
    read ??= readVolumes(config, purpose)
      .then((volumes) => withOwnerReleases((namespace) => readNamespace(config, namespace), volumes, isKept))
      .finally(() => {
        if (!readsOnce) read = undefined;
      });
    const lost = (await read).filter(isLost);
    const losses = lost.length > 0 ? [describeLoss(lost)] : [];
    for (const type of deletedTypes) {
      const names = await readNames(config, purpose, type);
      if (names.length > 0) losses.push(describeObjects(type, names));
    }
    return losses.length > 0 ? losses.join(", and ") : undefined;
  };
}

function deletionOf(resource: string, inputs: unknown): Deletion {
  const { kind, apiVersion = "", metadata, name = "", namespace } = inputs as Partial<KubernetesObject & Deletion>;
  if (!metadata) return { resource, name, namespace };
  return { resource, kind, group: groupOf(apiVersion), name: metadata.name, namespace: metadata.namespace };
}
