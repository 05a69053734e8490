import * as pulumi from "@pulumi/pulumi";
import { checkChangedAddons } from "../../../components/platform-addons/final-check.ts";
import { addonSummaries } from "../../../components/stack-plan.ts";
import type { NodeSummary } from "../../../components/talos-cluster.ts";
import { providerVersions } from "../../addons/versions/providers.ts";
import { ownNetworkPlugin } from "../../config/network-plugin.ts";
import { hasCanaries, unfinished } from "../../model/canaries.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import { afterUp, savesPlan } from "../../operations/hooks/after-up.ts";
import { sendReport } from "../../operations/hooks/hooks.ts";
import { defaultsOutput } from "../charts/kept-defaults.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { chartChanges } from "../charts/stored-charts.ts";
import { fixesOutput } from "../fixes/pending-fixes.ts";
import { awaitsEtcd, emptiedNodeOf } from "../mode.ts";
import type { Outputs } from "../options.ts";
import { registerOutputChanges } from "../output-changes.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { merged } from "../run-steps.ts";
import { isSameRelease } from "../staging/release-record.ts";
import { viewOf } from "../summary/comparison.ts";
import { outputsBeforeRestore } from "./before-restore.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import type { Composed } from "./components.ts";
import { warnOfRemaining } from "./pending-settings.ts";
import { plannedRecords } from "./record.ts";
import { warnOfFailedVolumes } from "./volume-order.ts";

/** Returns all outputs of a cluster stack. `nodeChanges` resolves when the engine has changed the nodes. */
export function outputsOfRun(plan: CheckedPlan, composed: Composed): Outputs {
  if (awaitsEtcd(plan.mode)) return outputsBeforeRestore(plan, composed.talos);
  const outputs = clusterOutputs(plan, composed);
  const { state } = plan.apiContext;
  if (!plan.destroying) registerOutputChanges(state, plannedRecords(outputs), clusterOutputsIn(state));
  // A user's program with a `Cluster` chooses its own stack outputs, so send the cluster's outputs to the CLI.
  if (plan.own) sendReport({ kind: "cluster-view", view: viewOf(outputs) });
  const nodeChanges = outputsAfterNodes(plan, composed).then(async (late) => {
    await plan.deployment?.end(composed.talos.kubeconfig);
    return late;
  });
  return { ...outputs, nodeChanges };
}

/** Returns the outputs of a cluster stack that do not wait for changes of the nodes. */
export function clusterOutputs(plan: CheckedPlan, composed: Composed): Outputs {
  const { image, talos, outputs } = composed;
  const { facts, addons, published, deployed } = plan;
  const plugin = ownNetworkPlugin(plan.config);
  const changes = chartChanges(plannedCharts(plan), deployed, afterUp(new Date().toISOString()));
  const clusterApiProviders = providerVersions(addons);
  return {
    ...outputs,
    kubeconfig: pulumi.secret(talos.kubeconfig),
    talosconfig: pulumi.secret(talos.talosconfig),
    snapshotPassword: talos.snapshotPassword,
    purpose: facts.purpose,
    owner: facts.owner,
    contacts: facts.contacts,
    endpoint: facts.addresses.endpoint,
    ...(facts.tokenIssuer ? { tokenIssuer: facts.tokenIssuer } : {}),
    nodes: nodeOutputs(plan),
    release: {
      ...facts.release,
      name: facts.releaseName,
      published: {
        ...published.images[facts.releaseName],
        ...(Object.keys(image.metalInstallers).length > 0 ? { metalInstallers: image.metalInstallers } : {}),
        ...(Object.keys(image.vmInstallers).length > 0 ? { vmInstallers: image.vmInstallers } : {}),
      },
      since:
        (isSameRelease(deployed.release, facts.release) && deployed.release?.since) ||
        afterUp(new Date().toISOString()),
    },
    ...defaultsOutput(defaultsOf(facts)),
    ...fixesOutput,
    addons: addonSummaries(addons).map((addon) => (addon.name === plugin ? { ...addon, isCni: true } : addon)),
    ...(Object.keys(clusterApiProviders).length > 0 ? { clusterApiProviders } : {}),
    ...(changes ? { chartChanges: changes } : {}),
    ...(plan.config.rollout.healthChecks.length > 0 ? { healthChecks: plan.config.rollout.healthChecks } : {}),
    ...(plan.isReleasePaused ? { releasePaused: true } : {}),
    ...merged((feature) => feature.outputs?.(plan, composed)),
  };
}

export function nodeOutputs({ facts, deployed }: CheckedPlan): (NodeSummary & { offline?: boolean })[] {
  return facts.nodes.map(({ name, role, vm, addresses, isOffline }) => ({
    name,
    role,
    ...(vm ? { host: (isOffline && deployed.nodes.get(name)?.host) || vm.host, vmId: vm.vmId } : {}),
    addresses,
    ...(isOffline && { offline: true }),
  }));
}

/** Returns whether the run must not repair nodes: a destroy, an import, or the first run of `orrery replace`. */
export function keepsNodes({ destroying, mode }: CheckedPlan): boolean {
  return destroying || emptiedNodeOf(mode) !== undefined || mode.kind === "import";
}

/**
 * Waits until Pulumi has changed the nodes, repairs the nodes that are absent, and returns the remaining outputs. The
 * outputs `absentNodes` and `pendingNodes` only appear in a preview.
 */
async function outputsAfterNodes(
  plan: CheckedPlan,
  { talos, platform, canaries: planned }: Composed,
): Promise<Outputs> {
  const { lifecycle } = talos;
  const next = plan.facts.release;
  const { release, canaries: before } = plan.deployed;
  const isLeaving = keepsNodes(plan);
  const absentNodes = isLeaving ? [] : await lifecycle.settle();
  const keepsRelease =
    !release || (isSameRelease(release, next) && release.cilium === next.cilium && hasCanaries(before, planned));
  const upgradeTimes =
    keepsRelease && !savesPlan() ? lifecycle.hooks.upgradeTimes : afterUp(lifecycle.hooks.upgradeTimes);
  const isCurrent = keepsRelease || pulumi.runtime.isDryRun();
  // Omit these outputs when Pulumi saves a plan, because `up` would then differ from that plan.
  const repaired = savesPlan() ? {} : { absentNodes, pendingNodes: lifecycle.pendingNodes };
  // The run that removes a node upgrades no other node.
  const isUpgraded = isCurrent || (!isLeaving && (await lifecycle.hooks.isUpgraded()) && (await platform.hasCilium()));
  const canaries = isUpgraded ? planned : unfinished(before);
  // A recovery has further steps, and reports the add-ons at its own end.
  if (!isLeaving && plan.mode.kind !== "recover") await checkChangedAddons(platform);
  if (!isLeaving) await warnOfFailedVolumes(plan, talos);
  if (!isLeaving) await warnOfRemaining(plan, talos);
  return {
    ...(canaries ? { canaries } : {}),
    ...Object.fromEntries(Object.entries(repaired).filter(([, nodes]) => nodes.length > 0)),
    ...(upgradeTimes ? { upgradeTimes } : {}),
    ...(isUpgraded ? {} : { release }),
  };
}
