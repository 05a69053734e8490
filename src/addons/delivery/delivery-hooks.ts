/**
 * Hooks for moving an add-on from one delivery to another. A delivery is the tool that installs the chart: Pulumi, or
 * one of the engines Argo CD, Flux and Sveltos. The new delivery adopts the existing objects, and then the old
 * delivery's resource is deleted from the program. The hooks ensure that this deletes nothing from the cluster, and
 * that a disabled add-on is deleted completely, unless another tool manages it.
 */

import { join } from "node:path";
import type * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../catalogue/index.ts";
import { featureParts } from "../../features.ts";
import type { AddonRecords } from "../../model/addon-records.ts";
import { groupOf } from "../../model/facts.ts";
import { restartUsers } from "../../operations/addons/changed-secrets.ts";
import { definedGroups } from "../../operations/addons/definitions.ts";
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
import type { AddonPlan, ClusterFacts, DeliveryName, KubernetesObject } from "../addon.ts";
import type { StoredObjects } from "../ownership/footprints.ts";
import { namespacesOf } from "../plan/namespaces.ts";
import { entryOf } from "../versions/upgrade-rules.ts";
import { type CauseHooks, type CauseHooksArgs, causeHooks } from "./cause-hooks.ts";
import { updateDefinitions } from "./chart-definitions.ts";
import { credentialsHook } from "./credentials-hook.ts";
import { keepHook, type PlatformHookArgs } from "./deletion-hook.ts";
import { deliveries, deliveryNamed, isByPulumi } from "./delivery.ts";
import type { Handover, HandoverTools } from "./handover.ts";
import { waitForDefinition } from "./late-definitions.ts";
import { keepNetworkHook, networkResources } from "./network-hook.ts";
import { type ChartInputs, updateOwnDefinitions } from "./own-definitions.ts";
import { recreatedNamespaceHook } from "./recreated-namespace.ts";
import { releaseIn } from "./release-inputs.ts";
import { retainHook } from "./retained-volumes.ts";
import { fixedClaimsHook, quorumHook } from "./stateful-sets.ts";
import { removeChangedClasses, usedPoolsHook } from "./storage-classes.ts";

/** The hooks that a feature can add to the resources of add-ons, as part of its `RunSteps`. */
export interface DeliveryGuards {
  /**
   * Creates the hooks that refuse a change which Argo CD, Flux or Sveltos would revert, whichever delivery the add-on
   * has.
   */
  addonHooks?(name: string, platform: PlatformHookArgs, provided?: readonly string[]): AddonHooks;
}

export interface AddonHooks {
  /** Runs before a chart is installed. */
  bring: pulumi.ResourceHook;
  /** Runs before a namespace or an object is deleted. */
  remove: pulumi.ResourceHook;
}

/**
 * Hooks for an add-on's resources: by delivery for its chart, and by type for all others; `values` is for the ConfigMap
 * with the values of a ClusterProfile.
 */
export type DeliveryHooks = Record<
  DeliveryName | "namespaces" | "keptNamespaces" | "secrets" | "values",
  pulumi.ResourceHookBinding
> & {
  /** @param isUpdatedProvider true for an updated Cluster API provider, for which a hook waits instead of Pulumi */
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
  /** Allows replacing the objects of a network plugin that a custom add-on installs. @default false */
  allowNetworkPluginChange?: boolean;
  /** The stack file's `provided`: what other tools have installed, such as `cni`. @default none */
  provided?: readonly string[];
  deployed: DeployedStack;
  /** Returns the namespace in which an add-on is deployed. @default that of the catalogue */
  namespaceOf?: (addon: string) => string | undefined;
  /** Identifies the encryption keys that Orrery has deployed. @default they are read from the state */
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
  const deliveryOf = (addon: string): DeliveryName | undefined => byName.get(addon)?.delivery;
  /** Returns the handover hooks of the add-on's planned delivery; undefined if Pulumi installs it or it is disabled. */
  const receiverOf = (addon: string): Handover | undefined => handovers.get(deliveryOf(addon) ?? "");
  const report = hookLog("info");

  const updateChartDefinitions = async (inputs: unknown, config: string) => {
    // Path of the archive in the project.
    const { name: release, chart } = inputs as { name: string; chart: string };
    const addon = catalogue().find((entry) => entry.name === release);
    if (addon) await updateDefinitions(addon, join(args.folder, chart), config);
  };
  /** The API groups that had CRDs before the first installation in this run. */
  const groups = readOnce(kubeconfig, definedGroups);

  // Before Pulumi installs a chart: prepares to adopt what another delivery or an earlier installation has left.
  const takeOver = hook("take-over", async ({ newInputs }, config) => {
    const place = placeOfRelease(newInputs, config);
    const { definitions = {} } = catalogue().find((entry) => entry.name === place.name) ?? {};
    const versions = Object.keys(definitions);
    const found = versions.length > 0 ? await groups() : undefined;
    if (versions.some((version) => found?.has(groupOf(version)))) {
      // Another delivery or an earlier installation has left the CRDs, and Helm does not update them.
      await updateChartDefinitions(newInputs, config);
      await deliveryNamed(place.name).beforeEngineUpgrade?.(config, releaseIn(newInputs).values);
    }
    // Stop every engine before Helm's release records are removed. The plan doesn't tell which engine had the release,
    // and that engine can be among the removed add-ons.
    await removeRecords(place, async () => {
      for (const handover of handovers.values()) await handover.giveUp?.(place.name, config);
    });
  });
  // Before Pulumi upgrades a chart: ends an interrupted Helm operation, and updates the chart's CRDs.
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
    isByPulumi(deliveryOf(addon)) && byName.get(addon)?.namespace.name === namespace && deployed.isReplaced();
  /** Whether a disabled add-on stays a Helm release, which another tool can upgrade. */
  const isLeftToHelm = ({ name: addon }: ReleasePlace) => addon === "cilium" && !byName.has(addon);
  /** Whether an add-on has moved to a delivery engine that keeps using Helm's release history. */
  const keepsRecords = (addon: string) =>
    byName.has(addon) && !isByPulumi(deliveryOf(addon)) && !deliveryNamed(deliveryOf(addon)).bypassesHelm;
  // Before Pulumi deletes a Helm release: stops Helm from deleting the objects, if the add-on stays in the cluster.
  const handOver = hook("hand-over", async ({ oldInputs }, config) => {
    const place = placeOfRelease(oldInputs, config);
    const delivery = deliveryOf(place.name);
    const isKept = catalogue().some((addon) => addon.name === place.name && addon.keptBy !== undefined);
    if (delivery === undefined)
      await (isKept ? protectFromUninstall(place, isLeftToHelm(place)) : revertProtection(place));
    if (delivery === undefined) await requireRelease(place, "uninstall");
    if (isReinstalled(place)) await protectFromUninstall(place, true);
    if (delivery !== undefined && !isByPulumi(delivery)) {
      await receiverOf(place.name)?.beforeReceiving?.(place.name, config);
      await protectFromUninstall(place, keepsRecords(place.name));
    }
  });
  const handedOver = hook("handed-over", async ({ oldInputs }, config) => {
    const place = placeOfRelease(oldInputs, config);
    if (keepsRecords(place.name) || isReinstalled(place) || isLeftToHelm(place)) await restoreRecords(place);
    await receiverOf(place.name)?.afterReceiving?.(place.name, config);
  });

  const platform = { ...args, cluster: name };
  const guards = featureParts<DeliveryGuards>("run").flatMap(
    (part) => part.addonHooks?.(name, platform, args.provided) ?? [],
  );
  const [mayBring, mayRemove] = [guards.map(({ bring }) => bring), guards.map(({ remove }) => remove)];
  const keep = keepHook(`${name}-keep-for-git`, platform);

  const tools: HandoverTools = {
    cluster: name,
    planOf: (addon) => byName.get(addon),
    isDeployed: (resource) => deployed.has(resource),
    hook,
    report,
    keepsData,
    newClasses,
    async passOn(place) {
      if (!deliveryNamed(deliveryOf(place.name)).bypassesHelm) return;
      // The new engine bypasses Helm, so remove Helm's release records, which would become outdated.
      await removeRecords(place);
      await receiverOf(place.name)?.afterReceiving?.(place.name, place.kubeconfig);
    },
  };
  const handovers = new Map<string, Handover>(
    deliveries().flatMap((delivery) => (delivery.handover ? [[delivery.name, delivery.handover(tools)]] : [])),
  );
  /** Returns the hooks that stop all engines except `own` from managing a chart. */
  const ofOthers = (own?: Handover) =>
    [...handovers.values()].flatMap((other) => (other === own ? [] : (other.beforeOthers ?? [])));

  // The hook serves all add-ons, but keeps this name because existing states refer to it.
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
    // The object that makes an engine install a chart also needs the add-on's own namespace.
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

  const engineHooks = (handover: Handover) =>
    causes.chart({
      ...handover.chart,
      beforeCreate: [whole, ...mayBring, live.inside, ...ofOthers(handover)],
      afterCreate: [...(handover.chart.afterCreate ?? []), awaitStart],
      beforeDelete: [keep, ...mayRemove, ...(handover.chart.beforeDelete ?? [])],
    });
  const ofEngines = Object.fromEntries([...handovers].map(([engine, handover]) => [engine, engineHooks(handover)]));

  return {
    ...(ofEngines as Record<DeliveryName, pulumi.ResourceHookBinding>),
    failures: causes.failures,
    direct: causes.chart({
      beforeCreate: [...mayBring, live.inside, ...ofOthers(), takeOver],
      afterCreate: [awaitStart],
      beforeUpdate: [...keepsData, recover, newClasses, credentialsHook(`${name}-chart-credentials`, kubeconfig)],
      beforeDelete: [keep, handOver],
      afterDelete: [handedOver],
    }),
    namespaces: {
      beforeCreate: [whole, live.namespace],
      beforeUpdate: [recreatedNamespaceHook(name, kubeconfig)],
      beforeDelete: [keep, ...mayRemove],
    },
    keptNamespaces: { beforeCreate: [live.inside] },
    objects: (resource, isUpdatedProvider) => {
      const first = network.has(resource) ? [keepNetwork] : [];
      const ofEngine = [...handovers.values()].flatMap((handover) => handover.beforeApplying?.(resource) ?? []);
      return causes.object(resource, {
        // The engines' hooks also run before a creation, because that can adopt an existing object.
        beforeCreate: [...first, live.inside, defined, ...ofEngine],
        ...(ofEngine.length > 0 && { beforeUpdate: ofEngine }),
        ...(isUpdatedProvider && { afterCreate: [awaitProvider], afterUpdate: [awaitProvider] }),
        beforeDelete: [...first, keep, ...mayRemove],
      });
    },
    secrets: {
      beforeCreate: [live.inside, fixedSecrets],
      beforeUpdate: [fixedSecrets],
      afterUpdate: [changedSecrets],
      beforeDelete: [keep],
    },
    values: { beforeUpdate: [...keepsData, newClasses] },
  };
}
