import * as pulumi from "@pulumi/pulumi";
import type { AddonWait } from "../../../components/platform-addons/addon-wait.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import { messageOf } from "../../model/message.ts";
import { once } from "../../model/once.ts";
import { waitForVolumes } from "../../operations/addons/volume-wait.ts";
import { requireKnown } from "../../operations/hooks/after-up.ts";
import { hookLog, resourceHook, whenRegistered } from "../../operations/hooks/hooks.ts";
import { runningCluster } from "../../operations/nodes/running-cluster.ts";
import { describeVolumeCause, readVolumeCauses } from "../../operations/observed/platform/volume-causes.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { nodesWithVolumes } from "../../talos/config/planned-volumes.ts";
import { volumeNeeds } from "../guards/storage/user-volumes.ts";
import { runSteps } from "../run-steps.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/**
 * Returns the hooks with which new add-ons wait until their Talos user volumes are ready.
 * @param netbooted nodes that only start after the add-ons
 */
export function volumeWaits(plan: CheckedPlan, talos: TalosCluster, netbooted: readonly string[] = []): AddonWait[] {
  const { facts, config, deployed } = plan;
  return volumeNeeds(plan, deployed).map(({ addon, volumes }) => {
    for (const node of netbooted) volumes.delete(node);
    const report = hookLog("info");
    const wait = once(async () => {
      report(`waiting for the user volumes of add-on ${addon.name}`);
      await waitForVolumes(
        runningCluster(facts, talos.talosconfig),
        volumes,
        config.rollout.healthTimeoutSeconds,
      ).catch((error: unknown) =>
        Promise.reject(new Error(`cannot install add-on ${addon.name}: ${messageOf(error)}`)),
      );
    });
    // A new Argo CD or Flux must wait too, because it would install an add-on from Git as soon as it starts.
    const engines = plan.addons.filter(
      ({ name, provides }) =>
        addon.fromGit && provides.includes(`delivery:${addon.delivery}`) && !deployed.chartOf?.(name),
    );
    return {
      charts: [addon, ...engines].map(({ name }) => name),
      namespace: addon.fromGit || !addon.chart ? addon.namespace.name : undefined,
      after: () => whenRegistered(talos.lifecycle.configurations),
      hook: resourceHook(`${facts.name}-${addon.name}-user-volumes`, wait),
    };
  });
}

/**
 * Warns about failed Talos user volumes. Must be called after the nodes have changed. It doesn't fail the run, because
 * a failed volume must not block other work.
 */
export async function warnOfFailedVolumes(plan: CheckedPlan, talos: TalosCluster): Promise<void> {
  if (pulumi.runtime.isDryRun() || isMocked()) return;
  // `up --target` can skip the resource with the Talos secrets, so the talosconfig may be unknown.
  const talosconfig = (): Promise<string> => requireKnown(talos.talosconfig, "the cluster has no secrets yet");
  const cluster = { ...runningCluster(plan.facts, talos.talosconfig), talosconfig };
  const causes = await Promise.all([
    readVolumeCauses(cluster, nodesWithVolumes(plan)),
    ...runSteps().map((feature) => feature.volumeCauses?.(plan, cluster) ?? []),
  ]);
  for (const cause of causes.flat()) if (cause.state === "failed") hookLog("warn")(describeVolumeCause(cause));
}
