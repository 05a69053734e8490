/**
 * A cluster whose nodes run different versions is imported like one whose upgrade was interrupted: its release has the
 * newest ones, and the first `up` upgrades the other nodes. Pure functions.
 */
import { cli, orrery } from "../../../config/command-name.ts";
import { compareVersions, minorNumber } from "../../../config/compatibility.ts";
import type { Versions } from "../../../model/facts.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import type { RunningNode } from "../operations/running-node.ts";

const parts = { talos: "Talos", kubernetes: "Kubernetes" } as const;

export function newestVersions(nodes: readonly Versions[]): Versions {
  const newest = (part: keyof Versions): string =>
    nodes
      .map((node) => node[part])
      .sort(compareVersions)
      .at(-1) ?? "";
  return { talos: newest("talos"), kubernetes: newest("kubernetes") };
}

/** Returns a warning for each version that is older than that of another node. */
export function mixedVersionWarnings(stack: string, nodes: readonly RunningNode[]): string[] {
  const newest = newestVersions(nodes);
  return (["talos", "kubernetes"] as const).flatMap((part) => {
    const behind = Map.groupBy(nodes, (node) => node[part]);
    behind.delete(newest[part]);
    return [...behind].map(([version, group]) => {
      const found = `${parts[part]} ${version} runs on ${group.map(({ name }) => name).join(", ")}, and ${newest[part]} on other nodes`;
      const up = `\`${orrery(`up ${stack}`)}\``;
      const previous = minorNumber(newest[part]) - 1;
      const upgrade = (node?: RunningNode): string =>
        `\`${cli("talosctl", stack)} upgrade --nodes ${node?.address} --image <installer>\``;
      const ofPair = controlPlanesOf([...nodes]).length === 2 && controlPlanesOf(group)[0];
      if (part === "talos" && ofPair) {
        return `${found}; ${up} reboots neither node of a two-node control plane, so first upgrade these nodes, one minor version at a time, with ${upgrade(ofPair)}, which interrupts the Kubernetes API; save an etcd snapshot before, and add --force if Talos refuses two members`;
      }
      if (minorNumber(version) >= previous) return `${found}; ${up} brings all nodes to the versions of the release`;
      const way = part === "talos" ? `with ${upgrade(group[0])}` : "with your old tool";
      return `${found}; ${up} skips no minor version, so first upgrade each of these nodes to 1.${previous}, one minor version at a time, ${way}`;
    });
  });
}
