import * as pulumi from "@pulumi/pulumi";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import { knownValue, requireKnown } from "../../operations/hooks/after-up.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { runningCluster } from "../../operations/nodes/running-cluster.ts";
import { isSilent } from "../../operations/pending-settings/find-pending.ts";
import { describeRemaining } from "../../operations/pending-settings/finding.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { readRemaining } from "../read/pending-settings.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/**
 * Warns about settings that are deployed, but not in effect. Must be called after `NodeLifecycle.settle`, which has
 * already reported the VMs with pending changes.
 */
export async function warnOfRemaining(plan: CheckedPlan, talos: TalosCluster): Promise<void> {
  if (pulumi.runtime.isDryRun() || isMocked() || plan.caller.reportsRemaining) return;
  // `up --target` can skip the resource with the Talos secrets, so the talosconfig may be unknown.
  const talosconfig = (): Promise<string> => requireKnown(talos.talosconfig, "the cluster has no secrets yet");
  const cluster = { ...runningCluster(plan.facts, talos.talosconfig), talosconfig };
  // Also pass the planned configurations, because the state was read before this run changed the nodes.
  const configurationOf = (node: string) => knownValue(talos.lifecycle.texts.get(node) ?? pulumi.output(""));
  const remaining = await readRemaining({
    stack: pulumi.getStack(),
    cluster,
    plan,
    state: plan.deployed,
    configurationOf,
  });
  // Don't warn about a cluster that doesn't answer or doesn't exist yet, because `settle` reports that.
  if (isSilent(remaining, cluster.nodes.length)) return;
  for (const each of remaining) hookLog("warn")(describeRemaining(each));
}
