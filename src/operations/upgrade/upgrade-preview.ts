/** Describes in a preview what an upgrade will do. */

import type { PlannedUpgrade } from "../../model/effects.ts";
import type { UpgradeTimes } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { legacyMaskFlag } from "../../talos/config/node-masks.ts";
import { controlPlanesOf } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { PublicValues } from "../configuration/public-values.ts";
import { printableManifests } from "./bootstrap-manifests.ts";
import { pendingMaskFlags } from "./mask-flag.ts";
import { removedApis } from "./removed-apis.ts";
import { existingNodes, lossesOf, type SurveyOptions, stepsOf, survey } from "./survey.ts";
import { type ClusterVersions, isCiliumFirst, type UpgradeStep } from "./upgrade-order.ts";
import { describeDuration } from "./upgrade-times.ts";

export interface UpgradePreviewOptions extends SurveyOptions {
  release: { name: string; kubernetes: string; cilium: string };
  /** Versions of the last successful `up`. @default unknown */
  before?: ClusterVersions;
  /** Durations of the last upgrade. @default unknown */
  times?: UpgradeTimes;
  /** Returns which values of a node's configuration are not secret, and so can be printed. @default none */
  publicOf?: (node: string) => PublicValues;
  /** Receives the nodes that the upgrade drains. */
  describeDrains: (nodes: string[]) => Promise<void>;
}

/** Returns the steps, reboots and duration of the upgrade for the preview; undefined if there is nothing to do. */
export async function planUpgrade(options: UpgradePreviewOptions, tools: Tools): Promise<PlannedUpgrade | undefined> {
  const { release, times = {} } = options;
  const found = await survey(options, tools, 0);
  const { nodes, problems, waves, otherKubernetes: kubernetes } = found;
  const rebooted = waves.flat().map(({ node }) => node.name);
  await options.describeDrains(rebooted);
  const reboots = describeReboots(waves.map((wave) => wave.map(({ node }) => node.name)));
  const lines: Record<UpgradeStep, string[]> = {
    talos: waves.length > 0 ? [`Talos        ${describeTalos(waves.flat())}   ${reboots}`] : [],
    kubernetes:
      kubernetes.length === 0
        ? []
        : [`Kubernetes   ${kubernetes.join(", ")} -> ${release.kubernetes}   ${await describeRemoved(options, tools)}`],
  };
  lines.talos.push(...lossesOf(found, options).map((loss) => `Removes      ${loss}: not in the stack files`));
  if (kubernetes.length > 0 || options.before?.kubernetes !== release.kubernetes) {
    lines.kubernetes.push(...(await describeManifests(options)));
  }
  const { first, last } = describeCilium(options);
  const flagged = (await pendingMaskFlags(found, tools)).map(({ node }) => node.name).join(", ");
  const flags = flagged ? [`Flags        ${legacyMaskFlag} is replaced first, without a reboot: ${flagged}`] : [];
  const steps = [...first, ...flags, ...stepsOf(found).flatMap((step) => lines[step]), ...last];
  if (steps.length + problems.length === 0) return undefined;
  const duration = describeDuration(times, {
    talos: waves.length,
    kubernetes: kubernetes.length === 0 ? 0 : nodes.length,
  });
  return { release: release.name, steps, reboots: rebooted, duration, blockers: problems };
}

async function describeManifests(options: UpgradePreviewOptions): Promise<string[]> {
  const lists = controlPlanesOf(existingNodes(options)).map(async ({ name }) =>
    printableManifests(await options.machineConfiguration(name), () => options.publicOf?.(name).after ?? ""),
  );
  const names = [...new Set((await Promise.all(lists)).flat())].join(", ");
  return names ? [`Manifests    are applied again, which overwrites what other tools have changed: ${names}`] : [];
}

/** Describes the APIs in use that the new Kubernetes version removes, according to the API servers that answer. */
async function describeRemoved(options: UpgradePreviewOptions, tools: Tools): Promise<string> {
  const servers = controlPlanesOf(existingNodes(options));
  const metrics = await Promise.all(servers.map(({ address }) => observe(() => tools.kubernetes.metrics(address))));
  const silent = servers.filter((_, index) => !metrics[index]?.isKnown).map(({ name }) => name);
  const apis = removedApis(
    metrics.map((each) => (each.isKnown ? each.value : "")).join("\n"),
    options.release.kubernetes,
  );
  const found =
    apis.length > 0
      ? `removes APIs that clients have used since the API server started; update the clients first: ${apis.join(", ")}`
      : "no API in use is removed";
  if (silent.length === 0) return found;
  const unknown = `the API server of ${silent.join(", ")} does not report which APIs are in use`;
  return apis.length > 0 ? `${found}; ${unknown}` : unknown;
}

/** Returns the preview's line for Cilium, as the first or last step. Pulumi upgrades it before or after the nodes. */
function describeCilium({ cluster, release, before }: UpgradePreviewOptions): { first: string[]; last: string[] } {
  if (before?.cilium === undefined || before.cilium === release.cilium) return { first: [], last: [] };
  const line = `Cilium       ${before.cilium} -> ${release.cilium}`;
  if (!isCiliumFirst(before, { ...release, talos: cluster.talos })) return { first: [], last: [line] };
  const reason = `Cilium ${before.cilium} is not tested with Kubernetes ${release.kubernetes}`;
  return { first: [`${line}   before the nodes: ${reason}`], last: [] };
}

export function describeTalos(nodes: readonly Record<"running" | "next", { talos: string }>[]): string {
  const versions = (side: "running" | "next"): string =>
    [...new Set(nodes.map((node) => node[side].talos))].sort().join(", ");
  return nodes.every(({ running, next }) => running.talos === next.talos)
    ? `another image of ${versions("next")}`
    : `${versions("running")} -> ${versions("next")}`;
}

export function describeReboots(waves: readonly (readonly string[])[]): string {
  const count = waves.flat().length;
  const most = Math.max(...waves.map((wave) => wave.length));
  return (
    `${count} ${count === 1 ? "node reboots" : "nodes reboot"}, one control plane at a time, ` +
    `then ${most > 1 ? `up to ${most} workers` : "1 worker"} at a time: ${waves.map((wave) => wave.join(" + ")).join(", ")}`
  );
}
