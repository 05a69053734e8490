/** Asks the nodes in a stack's Pulumi state which versions and images they run, before any resource is registered. */
import { compareVersions, minorNumber } from "../../config/compatibility.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { Deployed, Versions } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import type { RunningRelease } from "../../model/observed.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { ignoreToolError } from "../clients/errors.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { clusterInState } from "./deployed-nodes.ts";
import { imageDifference, storedSystem } from "./running-differences.ts";
import { observeEach, type RunningSystem, readRunning, readRunningImage } from "./running-system.ts";

/**
 * Returns the systems of the nodes that answer, by name. Nodes that don't answer are left out.
 * @param talos version that determines the `talosctl`
 * @param isOptional whether `talosctl` can be missing, as in a preview
 */
export async function runningSystems(
  deployed: Deployed,
  talos: string,
  isOptional: boolean,
): Promise<Map<string, RunningSystem>> {
  const cluster = { ...clusterInState(deployed), talos };
  const systems = new Map<string, RunningSystem>();
  const read = async () => {
    const { talosctl } = await new LiveCluster(cluster).connect();
    await observeEach(cluster.nodes, async (node) => systems.set(node.name, await readRunning(node, talosctl)));
  };
  if (cluster.nodes.length > 0) await whileAnswering(() => (isOptional ? read().catch(ignoreToolError) : read()));
  return systems;
}

/** Describes the nodes whose image is not the deployed one, with one request for each. Kubelets only report versions. */
export async function otherImages(
  deployed: Deployed,
  cluster: RunningCluster,
  config?: ClusterConfig,
): Promise<string[]> {
  const nodes = cluster.nodes.filter(({ name }) => storedSystem(deployed, name));
  if (nodes.length === 0) return [];
  const ask = async () => {
    const { talosctl } = await new LiveCluster(cluster).connect();
    return observeEach(nodes, (node) => readRunningImage(node, talosctl));
  };
  const answers = await whileAnswering(() => observe(ask));
  if (!answers?.isKnown) return [`the extensions of the nodes are unknown: ${answers?.reason ?? "no node answers"}`];
  return [...answers.value].flatMap(([name, answer]) => {
    if (!answer.isKnown) return `the extensions of ${name} are unknown: ${answer.reason}`;
    const stored = storedSystem(deployed, name, config);
    const difference = stored && imageDifference(answer.value, stored);
    return difference ? `${name} does not run its deployed image: it ${difference.text}` : [];
  });
}

/** Returns whether the nodes must be queried to decide if the cluster can move to the next versions. */
export function dependsOnNodes({ release, upgradingTo }: Deployed, next: Versions): boolean {
  if (!release) return false;
  const parts = ["talos", "kubernetes"] as const;
  const steps = parts.map((part) => minorNumber(next[part]) - minorNumber(release[part]));
  if (!upgradingTo) return steps.some((step) => step !== 0);
  return parts.some((part) => upgradingTo[part] !== next[part]) || steps.some((step) => step < 0 || step > 1);
}

/**
 * Returns `deployed` with the versions that the nodes really run, so that the caller can check that no node is
 * downgraded or skips a minor version. If the nodes differ, it takes the oldest version, or the newest if `next` would
 * downgrade that one. Returns the same object if the state is right, or if no node answers. Silent nodes are no risk,
 * because the upgrade itself waits for all nodes and checks them again.
 */
export async function withRunningVersions<T extends Deployed>(
  deployed: T,
  next?: Versions,
  isOptional = false,
): Promise<T & { release?: RunningRelease }> {
  const { release, upgradingTo, canaries } = deployed;
  if (!release || !next || !dependsOnNodes(deployed, next)) return deployed;
  const systems = await runningSystems(deployed, next.talos, isOptional);
  if (systems.size === 0) return deployed;
  const versions = clusterInState(deployed).nodes.flatMap(({ name }): Versions[] => {
    const system = systems.get(name);
    // Assume the old versions for a node that doesn't answer: an interrupted upgrade may not have reached it.
    if (upgradingTo) return [system ?? release];
    if (!system) return [];
    const isCanary = canaries?.nodes.includes(name) && system.talos === canaries.release.talos;
    return [isCanary ? { ...system, talos: release.talos } : system];
  });
  const farthest = (part: keyof Versions) => {
    const sorted = versions.flatMap((each) => each[part] || []).sort(compareVersions);
    const [oldest = release[part]] = sorted;
    const newest = sorted.at(-1) ?? oldest;
    return minorNumber(next[part]) < minorNumber(newest) ? newest : oldest;
  };
  const [talos, kubernetes] = [farthest("talos"), farthest("kubernetes")];
  // Returns the nodes that are more than one minor version behind the newest node.
  const behind = (part: keyof Versions): string[] => {
    const newest = Math.max(...versions.map((each) => minorNumber(each[part])));
    return [...systems]
      .flatMap(([name, system]) => (system[part] && minorNumber(system[part]) < newest - 1 ? name : []))
      .sort();
  };
  const farBehind = { talos: behind("talos"), kubernetes: behind("kubernetes") };
  if (Object.values(farBehind).flat().length > 0)
    return { ...deployed, release: { ...release, talos, kubernetes, farBehind } };
  if (!upgradingTo && talos === release.talos && kubernetes === release.kubernetes) return deployed;
  return { ...deployed, release: { ...release, talos, kubernetes } };
}
