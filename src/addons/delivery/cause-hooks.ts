/**
 * Hooks that report why an add-on is not ready while Pulumi waits for its resources. They also run under plain
 * `pulumi`.
 */
import { AsyncResource } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { aboutThisStack } from "../../config/hint-context.ts";
import { messageOf } from "../../model/message.ts";
import { bestEffort } from "../../model/observation.ts";
import { type ChangedAddon, lastingFailures } from "../../operations/addons/changed-addons.ts";
import { WaitCauses } from "../../operations/addons/wait-causes.ts";
import { endsWithEngine } from "../../operations/hooks/ends-with-engine.ts";
import { progressLog, resourceHook, whenKnown } from "../../operations/hooks/hooks.ts";
import { describeCause } from "../../operations/observed/platform/causes.ts";
import { builtInKinds } from "../../operations/observed/platform/lists.ts";
import { observePlatformWith } from "../../operations/observed/platform/read.ts";
import { labelOf } from "../../operations/observed/platform/readiness.ts";
import type { PlatformHealth } from "../../operations/observed/platform/types.ts";
import type { AddonPlan, ClusterFacts, KubernetesObject } from "../addon.ts";
import { isByPulumi } from "./delivery.ts";
import { expectedAddon } from "./expected-addons.ts";
import { objectResourceName, secretResourceName } from "./object-names.ts";
import { releaseIn } from "./release-inputs.ts";

export interface CauseHooksArgs {
  facts: ClusterFacts;
  addons: readonly AddonPlan[];
  kubeconfig: pulumi.Output<string>;
  /** Values that no message may contain. @default none */
  secrets?: Record<string, pulumi.Output<string>>;
}

export interface CauseHooks {
  /** Adds these hooks to the existing hooks of a chart's resource. */
  chart: (hooks: pulumi.ResourceHookBinding) => pulumi.ResourceHookBinding;
  /** Adds these hooks to the existing hooks of a Kubernetes object's resource. */
  object: (resource: string, hooks: pulumi.ResourceHookBinding) => pulumi.ResourceHookBinding;
  /** Adds the causes to the error of a hook that waits itself. Pulumi calls no error hook when a hook fails. */
  explain: (urn: string, error: unknown) => Promise<never>;
  /** Marks a resource as changed, so that `failures` checks its add-on. `chart` and `object` do this themselves. */
  noteChange: (step: pulumi.ResourceHookArgs) => void;
  /** Waits for the `direct` add-ons that this run has changed, and describes those that have failed. */
  failures: (show: (text: string) => void) => Promise<string[]>;
}

type Change = "created" | "updated";

/**
 * Time to wait for Pulumi's engine to receive a log message. The SDK can queue it behind a message about an unfinished
 * resource.
 */
const deliveryMs = 5000;

export function causeHooks(name: string, args: CauseHooksArgs): CauseHooks {
  const { addons } = args;
  const owners = new Map(
    addons.flatMap((addon) =>
      [...addon.objectsBefore, ...addon.objects]
        .filter(isAwaited)
        .map((object) => [objectResourceName(name, addon, object), addon.name] as const),
    ),
  );
  const waits = new WaitCauses((names) => readAddons(names, args), progressLog());
  const begin = resourceHook(`${name}-watch-causes`, ({ urn, name: resource, newInputs }) =>
    waits.begin(urn, withNeeded(owners.get(resource) ?? releaseIn(newInputs).name, addons)),
  );
  const changes = new Map<string, Change>();
  const noteChange: CauseHooks["noteChange"] = ({ name: resource, oldInputs }) => {
    changes.set(resource, oldInputs === undefined ? "created" : "updated");
  };
  const end = resourceHook(`${name}-no-causes`, (step) => {
    waits.end(step.urn);
    noteChange(step);
  });
  const failures: CauseHooks["failures"] = async (show) => {
    const changed = changedAddons(name, addons, changes);
    // Any chart can have routes, and the health check only reads routes if the add-on gateway-api is included.
    const names = new Set(["gateway-api", ...changed.flatMap((each) => withNeeded(each.name, addons))]);
    const hasOfflineNodes = args.facts.nodes.some(({ isOffline }) => isOffline);
    return (await lastingFailures(changed, () => readAddons(names, args, true), show, hasOfflineNodes)).map(
      describeCause,
    );
  };
  const logError = AsyncResource.bind((text: string, urn: string) =>
    pulumi.log.error(text, { urn: pulumi.output(urn) } as pulumi.Resource),
  );
  const report = endsWithEngine(
    aboutThisStack(async (urn: string, error: string) => {
      const messages = (await waits.fail(urn, error)).map((text) => logError(text, urn));
      await Promise.race([Promise.all(messages), sleep(deliveryMs, undefined, { ref: false })]);
    }),
  );
  const failed = new pulumi.ErrorHook(`${name}-name-causes`, async ({ urn, errors }) => {
    // Ignore a failed report: after an interruption, Pulumi's engine must still get the Kubernetes provider's own
    // error.
    await bestEffort(report(urn, errors.join("\n")));
    return false;
  });
  const withEnd: CauseHooks["chart"] = (hooks) => ({
    ...hooks,
    afterCreate: [...(hooks.afterCreate ?? []), end],
    afterUpdate: [...(hooks.afterUpdate ?? []), end],
  });
  const chart: CauseHooks["chart"] = (hooks) => ({
    ...withEnd(hooks),
    beforeCreate: [...(hooks.beforeCreate ?? []), begin],
    beforeUpdate: [...(hooks.beforeUpdate ?? []), begin],
    onError: [...(hooks.onError ?? []), failed],
  });
  return {
    chart,
    object: (resource, hooks) => (owners.has(resource) ? chart(hooks) : withEnd(hooks)),
    noteChange,
    failures: endsWithEngine(aboutThisStack(failures)),
    async explain(urn, error) {
      const causes = await waits.fail(urn, messageOf(error));
      throw causes.length > 0 ? new Error([messageOf(error), ...causes].join("\n"), { cause: error }) : error;
    },
  };
}

/**
 * Returns the awaited add-ons that Pulumi installs itself and that this run has changed.
 * @param changes by the name of the Pulumi resource
 */
function changedAddons(
  cluster: string,
  addons: readonly AddonPlan[],
  changes: ReadonlyMap<string, Change>,
): ChangedAddon[] {
  return addons.flatMap((addon) => {
    const { name, delivery, awaited, timeoutSeconds, secrets } = addon;
    const objects = [...addon.objectsBefore, ...addon.objects];
    const own = [
      `${cluster}-${name}`,
      ...objects.map((object) => objectResourceName(cluster, addon, object)),
      ...secrets.map((secret) => secretResourceName(cluster, secret)),
    ].flatMap((resource) => changes.get(resource) ?? []);
    if (own.length === 0 || !isByPulumi(delivery) || !awaited) return [];
    const unawaited = objects.filter(({ metadata }) => metadata.annotations?.["pulumi.com/skipAwait"] === "true");
    const applied = objects.filter((object) => changes.has(objectResourceName(cluster, addon, object))).map(labelOf);
    return { name, timeoutSeconds, isNew: own.includes("created"), unawaited: unawaited.map(labelOf), applied };
  });
}

function isAwaited({ kind, metadata }: KubernetesObject): boolean {
  return (kind in builtInKinds && kind !== "CronJob") || metadata.annotations?.["pulumi.com/waitFor"] !== undefined;
}

function withNeeded(name: string, addons: readonly AddonPlan[]): string[] {
  const names = new Set([name]);
  for (const each of names) for (const other of addons.find((one) => one.name === each)?.after ?? []) names.add(other);
  return [...names];
}

async function readAddons(
  names: ReadonlySet<string>,
  args: CauseHooksArgs,
  withCharts = false,
): Promise<PlatformHealth> {
  const addons = args.addons.filter(({ name }) => names.has(name)).map(expectedAddon);
  const absentNodes = args.facts.nodes.flatMap(({ name, isOffline }) => (isOffline ? name : []));
  const secrets = (): Promise<string[]> => Promise.all(Object.values(args.secrets ?? {}).map(whenKnown));
  return observePlatformWith(
    await whenKnown(args.kubeconfig),
    { addons, absentNodes, isInstalling: true, withCharts },
    secrets,
  );
}
