/** Derives the keys of a stack file from running nodes, without patches. Pure functions. */

import { clusterSchema } from "../../../config/cluster.ts";
import { minorsAhead } from "../../../config/compatibility.ts";
import { type ClusterConfig, type Problem, type StackFiles, stackFileName } from "../../../config/index.ts";
import { clusterName } from "../../../config/values.ts";
import { describeSetting } from "../../../model/answers.ts";
import { dnsService } from "../../../talos/config/checks/components.ts";
import { foldedPatch } from "../../../talos/config/forms/fold.ts";
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { rangeOf } from "../../../talos/nodes/node-members.ts";
import { isSame } from "../operations/differences.ts";
import { describeImage, imageProblems, imageWarnings, releaseProblem } from "./describe-images.ts";
import { describeNetwork, type Network, needsOwnLinks } from "./describe-network.ts";
import { describeNode, nodeWarnings } from "./describe-nodes.ts";
import type { FoundNode } from "./found-nodes.ts";
import { newestVersions } from "./mixed-versions.ts";

export interface Request {
  stack: string;
  files: StackFiles;
  id: number;
  /** @default the first one that fits */
  release?: string;
  /** The user's patch files, by their paths in the project. @default none */
  patchFiles?: ReadonlyMap<string, string>;
  /** Folder for large patches, in the project. @default none: they stay in the stack file */
  patchFolder?: string;
}

export interface Description {
  name: string;
  endpoint: string;
  /** Of the release. */
  talos: string;
  /** Value of `orrery:cluster`. */
  settings: Plain & {
    release: string;
    network: Network;
    machine: Partial<ClusterConfig["machine"]>;
    kept?: { format: string; nodes: Record<string, Plain> };
  };
  /** Entries of `overrides` and `metal` in `settings`, in the order of the nodes. */
  entries: Plain[];
  warnings: string[];
  /** Settings that the user must confirm by saving the file. Paths are relative to `orrery:cluster`. */
  problems: Problem[];
}

/**
 * @param nodes control planes first
 * @param inFiles patches of the user's files
 * @throws Error if no stack file can describe the cluster
 */
export function describeKeys(
  { stack, files, id, release: wanted }: Request,
  nodes: [FoundNode, ...FoundNode[]],
  inFiles: Plain[],
) {
  const [first] = nodes;
  const [releaseName, release] = releaseFor(nodes, files, wanted);
  const running = String(settingAt(first.main, "cluster.clusterName"));
  const name = clusterName.safeParse(running).success ? running : stack;
  const { network, warnings } = describeNetwork(nodes, files.shared.proxmox);
  const entries = nodes.map((node) => ({
    ...describeNode(node, needsOwnLinks(node, network)),
    ...describeImage(node, release),
  }));
  const [overrides, metal, problems]: [Plain, Plain[], Problem[]] = [{}, [], []];
  const counts = { controlplane: 0, worker: 0 };
  const numbers = { controlplane: 0, worker: 0 };
  // VMs get the first suffixes, so that their pools only need a count.
  for (const node of nodes.toSorted((a, b) => Number(!a.vm) - Number(!b.vm))) {
    const entry = entries[nodes.indexOf(node)] as Plain;
    const number = ++numbers[node.role];
    const key = `${name}${node.role === "worker" ? "wk" : "cp"}${String(number).padStart(2, "0")}`;
    problems.push(...imageProblems(node, release, node.vm ? `overrides.${key}` : `metal[${metal.length}]`));
    if (node.vm) {
      counts[node.role] += 1;
      overrides[key] = entry;
    } else metal.push(Object.assign(entry, { suffix: rangeOf(node.role).first + number - 1 }));
  }
  const machine = describeMachine(nodes, inFiles);
  const settings = {
    id,
    release: releaseName,
    name: name === stack ? undefined : name,
    network,
    controlPlanes: { count: counts.controlplane, ...(numbers.controlplane % 2 === 0 && { allowEvenCount: true }) },
    workers: counts.worker > 0 ? { wk: { count: counts.worker } } : {},
    overrides: counts.controlplane + counts.worker > 0 ? overrides : undefined,
    metal: metal.length > 0 ? metal : undefined,
    provided: ["cni", ...(settingAt(first.main, "cluster.coreDNS.disabled") ? [dnsService] : [])],
    addons: { cilium: false, "gateway-api": false },
    machine,
  };
  warnings.push(...nodes.flatMap((node) => [...nodeWarnings(node), ...imageWarnings(node)]));
  if (!machine.scheduleOnControlPlanes && numbers.worker === 0) {
    warnings.push(
      `no node accepts ordinary pods; before you enable add-ons, set ${describeSetting("machine.scheduleOnControlPlanes", true)}`,
    );
  }
  const endpoint = String(settingAt(first.main, "cluster.controlPlane.endpoint"));
  return { name, endpoint, talos: release.talos, settings, entries, warnings, problems } as Description;
}

/** A key only gets a value that all nodes have in their configuration, and that no file sets. Servers from DHCP stay with DHCP. */
function describeMachine(nodes: [FoundNode, ...FoundNode[]], inFiles: Plain[]): Description["settings"]["machine"] {
  const shared = (key: "dnsServers" | "searchDomains" | "ntpServers", path: string) => {
    if (inFiles.some((patch) => settingAt(foldedPatch(patch).older, path))) return {};
    const value = settingAt(nodes[0].main, path) as string[] | undefined;
    const isValid = clusterSchema.shape.machine.safeParse({ [key]: value }).success;
    return value?.length && isValid && nodes.every(({ main }) => isSame(settingAt(main, path), value))
      ? { [key]: value }
      : {};
  };
  const isScheduled = ({ main, role }: FoundNode) =>
    role === "worker" || settingAt(main, "cluster.allowSchedulingOnControlPlanes") === true;
  return {
    ...shared("dnsServers", "machine.network.nameservers"),
    ...shared("searchDomains", "machine.network.searchDomains"),
    ...shared("ntpServers", "machine.time.servers"),
    ...(nodes.every(isScheduled) ? { scheduleOnControlPlanes: true } : {}),
    etcdMetrics: false,
  };
}

/** @throws Error if no release has the versions and the platform of the nodes */
function releaseFor(nodes: [FoundNode, ...FoundNode[]], { shared }: StackFiles, wanted?: string) {
  const { talos, kubernetes } = newestVersions(nodes);
  const candidates = Object.entries(shared.releases).filter(
    ([name, release]) => (wanted ?? name) === name && release.talos === talos && release.kubernetes === kubernetes,
  );
  const problems = candidates.map(([, release]) => nodes.map((node) => releaseProblem(node, release)).find(Boolean));
  const found = candidates[problems.indexOf(undefined)];
  if (found) return found;
  const file = stackFileName("shared");
  if (candidates[0]) throw new Error(`release "${candidates[0][0]}" in ${file} does not fit: ${problems[0]}`);
  const isMixed = nodes.some((node) => node.talos !== talos || node.kubernetes !== kubernetes);
  const override = minorsAhead(talos) > 0 ? ", `allowNewerTalos: true`" : "";
  throw new Error(
    `${file} has no release${wanted ? ` "${wanted}"` : ""} with the ${isMixed ? "newest " : ""}versions that the cluster runs; add one with \`talos: ${talos}\`${override} and \`kubernetes: ${kubernetes}\`, and deploy it`,
  );
}
