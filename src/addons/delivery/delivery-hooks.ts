/**
 * Hooks for moving an add-on from one delivery to another. The new delivery adopts the existing objects, and then the
 * old delivery's resource is deleted from the program. The hooks ensure that this deletes nothing from the cluster, and
 * that a disabled add-on is deleted completely, unless another tool manages it.
 */

import { join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../catalogue/index.ts";
import { automated, cascade } from "../../features/gitops/delivery/argocd.ts";
import { fluxNamespaceName } from "../../features/gitops/delivery/flux.ts";
import { gitHooks } from "../../features/gitops/delivery/left-in-git.ts";
import { narrowApplication } from "../../features/gitops/operations/argocd-handover.ts";
import { waitForApplication } from "../../features/gitops/operations/argocd-wait.ts";
import type { ProfileChart } from "../../features/gitops/operations/sveltos-status.ts";
import { endTokenRenewal } from "../../features/gitops/operations/sveltos-token.compat.ts";
import { waitForProfile } from "../../features/gitops/operations/sveltos-wait.ts";
import type { AddonRecords } from "../../model/addon-records.ts";
import { groupOf } from "../../model/facts.ts";
import { appsApplication, platformApplication } from "../../model/git-objects.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { restartUsers } from "../../operations/addons/changed-secrets.ts";
import { definedGroups } from "../../operations/addons/definitions.ts";
import {
  addFinalizer,
  type ObjectPlace,
  removeChart,
  removeFinalizers,
  setAutomated,
  suspendRelease,
  withdrawProfile,
} from "../../operations/addons/engines.ts";
import { fixedSecretsHook } from "../../operations/addons/fixed-secrets.ts";
import {
  endInterrupted,
  placeOfRelease,
  protectFromUninstall,
  type ReleasePlace,
  removeRecords,
  requireRelease,
  restoreRecords,
  revertProtection,
} from "../../operations/addons/helm-records.ts";
import { waitForProvider } from "../../operations/addons/provider-wait.ts";
import { waitForStart } from "../../operations/addons/start-check.ts";
import { type DeployedStack, ifLost } from "../../operations/guards/deployed-stack.ts";
import { namespaceHooks } from "../../operations/guards/live-namespaces.ts";
import { readOnce } from "../../operations/hooks/guard-hooks.ts";
import { hookLog, resourceHook, whenKnown } from "../../operations/hooks/hooks.ts";
import type { AddonPlan, ClusterFacts, Delivery, KubernetesObject } from "../addon.ts";
import { engineNamespace } from "../argocd.ts";
import type { StoredObjects } from "../ownership/footprints.ts";
import { namespacesOf } from "../plan/namespaces.ts";
import { managementReference } from "../sveltos-cluster.ts";
import { entryOf } from "../versions/upgrade-rules.ts";
import { type CauseHooks, type CauseHooksArgs, causeHooks } from "./cause-hooks.ts";
import { updateDefinitions } from "./chart-definitions.ts";
import { credentialsHook } from "./credentials-hook.ts";
import { keepHook } from "./deletion-hook.ts";
import { waitForDefinition } from "./late-definitions.ts";
import { keepNetworkHook, networkResources } from "./network-hook.ts";
import { type ChartInputs, updateOwnDefinitions } from "./own-definitions.ts";
import { recreatedNamespaceHook } from "./recreated-namespace.ts";
import { releaseIn } from "./release-inputs.ts";
import { retainHook } from "./retained-volumes.ts";
import { fixedClaimsHook, quorumHook } from "./stateful-sets.ts";
import { removeChangedClasses, usedPoolsHook } from "./storage-classes.ts";

/** Deliveries that use Helm's release records. */
const keepsRecords: readonly Delivery[] = ["flux", "sveltos"];

/**
 * Hooks for an add-on's resources: by delivery for its chart, and by type for all others; `values` is for the ConfigMap
 * with the values of a ClusterProfile.
 */
export type DeliveryHooks = Record<
  Delivery | "namespaces" | "keptNamespaces" | "secrets" | "values",
  pulumi.ResourceHookBinding
> & {
  /** @param isUpdatedProvider whether a hook waits for the object instead of Pulumi */
  objects: (resource: string, isUpdatedProvider?: boolean) => pulumi.ResourceHookBinding;
  failures: CauseHooks["failures"];
};

export interface DeliveryHooksArgs extends Pick<CauseHooksArgs, "secrets"> {
  facts: ClusterFacts;
  /** Add-ons in the order of `planAddons`. */
  addons: readonly AddonPlan[];
  kubeconfig: pulumi.Output<string>;
  /** Names of removed add-ons whose volumes can be deleted. */
  allowDataLoss: readonly string[];
  /** Allows replacing the objects of an own network plugin. @default false */
  allowNetworkPluginChange?: boolean;
  /** Capabilities of other tools. @default none */
  provided?: readonly string[];
  deployed: DeployedStack;
  /** Returns the namespace in which an add-on is deployed. @default that of the catalogue */
  namespaceOf?: (addon: string) => string | undefined;
  /** Encryption keys that Orrery has deployed. @default the state shows them */
  deployedKeys?: AddonRecords["keys"];
  /** The objects that the stack has created, to tell them from the user's in a namespace. */
  stored: StoredObjects;
  /** Former names of the resources whose objects move to another add-on. @default none */
  movedFrom?: readonly string[];
  /** Folder of the project, which has the charts. */
  folder: string;
}

/**
 * Creates the hooks of a cluster. All resources of a delivery share the same hooks, which find the add-on by its name.
 * They do nothing while the whole cluster is deleted.
 */
export function deliveryHooks(name: string, args: DeliveryHooksArgs): DeliveryHooks {
  const { addons, kubeconfig, deployed } = args;
  const causes = causeHooks(name, args);
  const hook = (what: string, work: (args: pulumi.ResourceHookArgs, config: string) => Promise<void>) =>
    resourceHook(`${name}-${what}`, async (args) => {
      if (deployed.isDestroyed) return;
      await work(args, await whenKnown(kubeconfig)).catch((error: unknown) => causes.explain(args.urn, error));
    });
  const byName = new Map(addons.map((addon) => [addon.name, addon]));
  const deliveryOf = (addon: string): Delivery | undefined => byName.get(addon)?.delivery;
  /** Flux manages the add-on from Git alone, so nothing waits for it. */
  const isManagedByFlux = (addon: string) => deliveryOf(addon) === "flux" && byName.get(addon)?.fromGit === true;

  const report = hookLog("info");
  const hasApplication = (addon: string) => deployed.has(`${name}-${addon}-application`);
  /** After a failed move was reverted, the paused Application is unchanged in the state, so Pulumi does not apply it. */
  const resumeArgo = async (addon: string, config: string) => {
    if (hasApplication(addon)) await setAutomated({ name: addon, namespace: engineNamespace }, automated, config);
  };

  const updateChartDefinitions = async (inputs: unknown, config: string) => {
    // Path of the archive in the project.
    const { name: release, chart } = inputs as { name: string; chart: string };
    const addon = catalogue().find((entry) => entry.name === release);
    if (addon) await updateDefinitions(addon, join(args.folder, chart), config);
  };
  /** Groups with definitions before the first installation in this run. */
  const groups = readOnce(kubeconfig, definedGroups);

  const takeOver = hook("take-over", async ({ newInputs }, config) => {
    const place = placeOfRelease(newInputs, config);
    const { definitions = {} } = catalogue().find((entry) => entry.name === place.name) ?? {};
    const versions = Object.keys(definitions);
    const found = versions.length > 0 ? await groups() : undefined;
    if (versions.some((version) => found?.has(groupOf(version)))) {
      // Another delivery or an earlier installation has left them, and Helm does not update them.
      await updateChartDefinitions(newInputs, config);
      if (place.name === "sveltos") await endTokenRenewal(config, managementReference, releaseIn(newInputs).values);
    }
    // Otherwise Flux would treat the new release as its own and change it during the installation. It can be among the
    // removed add-ons.
    await removeRecords(place, () => suspend(place.name, config));
  });
  const recover = hook("recover", async ({ oldInputs, newInputs }, config) => {
    const place = placeOfRelease(newInputs, config);
    await endInterrupted(place);
    await requireRelease(place, "upgrade");
    const [before, after] = [oldInputs, newInputs] as [ChartInputs, ChartInputs];
    if (before.chart === after.chart) return;
    if (entryOf(place.name)?.definitions) return updateChartDefinitions(newInputs, config);
    for (const warning of await updateOwnDefinitions([before, after], args, config)) hookLog("warn")(warning);
  });
  const newClasses = hook("new-classes", async ({ oldInputs, newInputs }, config) => {
    const [before, after] = [releaseIn(oldInputs), releaseIn(newInputs)];
    await removeChangedClasses(after.name, before.values, after.values, config);
  });
  const secrets = addons.flatMap((addon) => addon.secrets);
  const fixedSecrets = fixedSecretsHook(`${name}-fixed-secrets`, secrets, kubeconfig, args);
  const keepsData = [
    fixedClaimsHook(`${name}-fixed-claims`, kubeconfig),
    quorumHook(`${name}-quorum`, kubeconfig),
    usedPoolsHook(`${name}-used-pools`, kubeconfig),
    retainHook(`${name}-retain-volumes`, kubeconfig),
  ];
  /** Whether Pulumi has reinstalled a release over the old one, and now deletes the old one. */
  const isReinstalled = ({ name: addon, namespace }: ReleasePlace) =>
    deliveryOf(addon) === "direct" && byName.get(addon)?.namespace.name === namespace && deployed.isReplaced();
  /** Whether a disabled add-on stays a Helm release, which another tool can upgrade. */
  const isLeftToHelm = ({ name: addon }: ReleasePlace) => addon === "cilium" && !byName.has(addon);
  const handOver = hook("hand-over", async ({ oldInputs }, config) => {
    const place = placeOfRelease(oldInputs, config);
    const delivery = deliveryOf(place.name);
    const isKept = catalogue().some((addon) => addon.name === place.name && addon.keptBy !== undefined);
    if (delivery === undefined)
      await (isKept ? protectFromUninstall(place, isLeftToHelm(place)) : revertProtection(place));
    if (delivery === undefined) await requireRelease(place, "uninstall");
    if (isReinstalled(place)) await protectFromUninstall(place, true);
    if (delivery !== undefined && delivery !== "direct") {
      // Flux may be reconciling the release, and would reinstall it after it was uninstalled.
      if (isManagedByFlux(place.name)) await suspend(place.name, config);
      await protectFromUninstall(place, keepsRecords.includes(delivery));
    }
  });
  const handedOver = hook("handed-over", async ({ oldInputs }, config) => {
    const place = placeOfRelease(oldInputs, config);
    const delivery = deliveryOf(place.name);
    const hasRecords = delivery !== undefined && keepsRecords.includes(delivery);
    if (hasRecords || isReinstalled(place) || isLeftToHelm(place)) await restoreRecords(place);
    if (isManagedByFlux(place.name)) await suspend(place.name, config, false);
    if (delivery === "argocd") await resumeArgo(place.name, config);
  });

  const platform = { ...args, cluster: name };
  const git = gitHooks(name, platform, args.provided);
  const keep = keepHook(`${name}-keep-for-git`, platform);
  const awaitArgo = hook("await-argocd", async ({ newInputs }, config) => {
    const { metadata } = newInputs as { metadata: ObjectPlace };
    const addon = byName.get(metadata.name);
    if (addon?.awaited) await waitForApplication(metadata, config, addon.timeoutSeconds);
  });
  // Until its Application is deleted, Argo CD would revert everything that the new delivery changes.
  const pauseArgo = hook("pause-argocd", async ({ newInputs }, config) => {
    const addon = releaseIn(newInputs).name;
    if (!hasApplication(addon)) return;
    await setAutomated({ name: addon, namespace: engineNamespace }, null, config);
    // If the installation fails before it is in the state, no hook runs when the move is reverted.
    report(`paused the Application ${addon}; if the move fails, see docs/gitops.md#change-the-delivery`);
  });
  // A deployed Application of the user can still apply the platform too.
  const splitApps = hook("split-apps", ({ newInputs }, config) =>
    narrowApplication(newInputs as KubernetesObject, platformApplication, config),
  );
  const leaveArgo = hook("removal", async ({ oldInputs }, config) => {
    const { metadata } = oldInputs as { metadata: ObjectPlace };
    const delivery = deliveryOf(metadata.name);
    if (delivery === "argocd") return;
    // An add-on that moves can still have the finalizer from another user, or from when Git managed it alone.
    await (delivery === undefined ? addFinalizer(metadata, cascade, config) : removeFinalizers(metadata, config));
  });

  const leaveFlux = hook("leave-flux", async ({ oldInputs }, config) => {
    const { metadata, spec } = oldInputs as { metadata: ObjectPlace; spec: { targetNamespace: string } };
    const delivery = deliveryOf(metadata.name);
    if (delivery === undefined || delivery === "flux") return;
    await suspend(metadata.name, config);
    await removeChart(metadata, config);
    // Argo CD does not update the records, so they would describe an outdated release.
    if (delivery !== "argocd") return;
    await removeRecords({ kubeconfig: config, namespace: spec.targetNamespace, name: metadata.name });
    await resumeArgo(metadata.name, config);
  });

  const awaitSveltos = hook("await-sveltos", async ({ oldInputs, newInputs }, config) => {
    const { metadata, spec } = newInputs as ProfileInputs;
    const addon = byName.get(metadata.name);
    if (!addon?.awaited) return;
    const options = { timeoutSeconds: addon.timeoutSeconds, isNew: oldInputs === undefined };
    await waitForProfile(config, managementReference, metadata.name, spec.helmCharts[0], options);
  });
  const leaveSveltos = hook("leave-sveltos", async ({ oldInputs }, config) => {
    const { metadata, spec } = oldInputs as ProfileInputs;
    const delivery = deliveryOf(metadata.name);
    if (delivery === undefined) return withdrawProfile(metadata.name, config);
    const [{ releaseName, releaseNamespace }] = spec.helmCharts;
    if (delivery !== "argocd") return;
    await removeRecords({ kubeconfig: config, namespace: releaseNamespace, name: releaseName });
    await resumeArgo(metadata.name, config);
  });

  // States have this name of the hook.
  const awaitStart = hook("await-ceph", async ({ newInputs }, config) => {
    const addon = byName.get(releaseIn(newInputs).name);
    const { start } = catalogue().find((entry) => entry.name === addon?.name) ?? {};
    if (!addon || !start) return;
    report(`waiting for ${start.awaited}`);
    await waitForStart(start, addon.namespace.name, config);
  });

  const awaitProvider = hook("await-provider", ({ newInputs }, config) =>
    waitForProvider(newInputs as KubernetesObject, config),
  );

  const defined = hook("defined", ({ newInputs }, config) =>
    waitForDefinition(newInputs as KubernetesObject, addons, config),
  );

  const objects = addons.flatMap((addon) => addon.objects).filter(({ kind }) => kind === "Namespace");
  const namespaces = [...objects.map(({ metadata }) => metadata), ...namespacesOf(addons)];
  const live = namespaceHooks(`${name}-platform`, {
    namespaces: new Map(namespaces.map((namespace) => [namespace.name, namespace.labels ?? {}])),
    kubeconfig,
    // An engine installs its chart into this namespace.
    alsoNeeded: (addon) => byName.get(addon)?.namespace.name,
  });

  const whole = deployed.refuseReplacement("object-replacement", `${name}-keep-platform`, ({ kind, metadata }) => {
    const object = `${kind} ${(metadata as { name: string }).name}`;
    return `cannot replace the ${object}: Pulumi would delete the old one after the update, together with everything that belongs to it; ${ifLost}`;
  });

  const network = networkResources(name, args.allowNetworkPluginChange ? [] : addons);
  const keepNetwork = keepNetworkHook(`${name}-keep-network`, network, deployed);

  const changedSecrets = hook("changed-secrets", (step, config) => {
    causes.noteChange(step);
    return restartUsers(step, config);
  });

  return {
    failures: causes.failures,
    direct: causes.chart({
      beforeCreate: [git.bring, live.inside, pauseArgo, takeOver],
      afterCreate: [awaitStart],
      beforeUpdate: [...keepsData, recover, newClasses, credentialsHook(`${name}-chart-credentials`, kubeconfig)],
      beforeDelete: [keep, handOver],
      afterDelete: [handedOver],
    }),
    argocd: causes.chart({
      beforeCreate: [whole, git.bring, live.inside],
      afterCreate: [awaitArgo, awaitStart],
      beforeUpdate: keepsData,
      // Argo CD would immediately create a deleted class again, with the content that it knows.
      afterUpdate: [newClasses, awaitArgo],
      beforeDelete: [keep, git.remove, leaveArgo],
    }),
    flux: causes.chart({
      beforeCreate: [whole, git.bring, live.inside, pauseArgo],
      afterCreate: [awaitStart],
      beforeUpdate: [...keepsData, newClasses],
      beforeDelete: [keep, git.remove, leaveFlux],
    }),
    namespaces: {
      beforeCreate: [whole, live.namespace],
      beforeUpdate: [recreatedNamespaceHook(name, kubeconfig)],
      beforeDelete: [keep, git.remove],
    },
    keptNamespaces: { beforeCreate: [live.inside] },
    objects: (resource, isUpdatedProvider) => {
      const first = network.has(resource) ? [keepNetwork] : [];
      const isApps = resource === `${name}-argocd-application-${appsApplication}`;
      return causes.object(resource, {
        // A creation also adopts an existing object.
        beforeCreate: [...first, live.inside, defined, ...(isApps ? [splitApps] : [])],
        ...(isApps && { beforeUpdate: [splitApps] }),
        ...(isUpdatedProvider && { afterCreate: [awaitProvider], afterUpdate: [awaitProvider] }),
        beforeDelete: [...first, keep, git.remove],
      });
    },
    secrets: {
      beforeCreate: [live.inside, fixedSecrets],
      beforeUpdate: [fixedSecrets],
      afterUpdate: [changedSecrets],
      beforeDelete: [keep],
    },
    sveltos: causes.chart({
      beforeCreate: [whole, git.bring, live.inside, pauseArgo],
      afterCreate: [awaitSveltos, awaitStart],
      afterUpdate: [awaitSveltos],
      beforeDelete: [keep, git.remove, leaveSveltos],
    }),
    values: { beforeUpdate: [...keepsData, newClasses] },
  };
}

interface ProfileInputs {
  metadata: { name: string };
  spec: { helmCharts: [ProfileChart & { releaseName: string; releaseNamespace: string }] };
}

function suspend(name: string, kubeconfig: KubeconfigText, suspended = true): Promise<void> {
  return suspendRelease({ name, namespace: fluxNamespaceName }, kubeconfig, suspended);
}
