/** Finds problems of a plan that only the running nodes can show. They are only queried if the plan requires it. */

import { compareVersions } from "../config/compatibility.ts";
import { ConfigError, clusterKey, locate, problemIf, stackFileName } from "../config/index.ts";
import type { Deployed, NodePlan, Versions } from "../facts/facts.ts";
import { messageOf } from "../facts/message.ts";
import type { UnfinishedVm } from "../machines/proxmox/leftovers.ts";
import { ToolError } from "../machines/tools/run-tool.ts";
import { waitUntil } from "../machines/wait.ts";
import { ClusterTools } from "../operations/cluster-tools.ts";
import { versionsIn } from "../operations/node-versions.ts";
import type { Talosctl } from "../operations/talosctl.ts";
import type { ClusterPlan } from "./plan.ts";
import { type Guest, unknownVms, wrongBackendHint } from "./vm-id-conflicts.ts";

/** Time for a VM of an interrupted `up` to boot. */
const bootSeconds = 120;

/**
 * Compares a plan with the running nodes.
 * @param start starts a VM that is off; undefined in a preview
 * @returns VMs that an interrupted `up` has created, but that are neither in the state nor configured
 * @throws ConfigError with all problems
 */
export async function checkRunningNodes(
  stack: string,
  { facts: { nodes, release } }: ClusterPlan,
  deployed: Deployed,
  guests: Guest[],
  start?: (vm: UnfinishedVm) => Promise<void>,
): Promise<UnfinishedVm[]> {
  const unknown = unknownVms(nodes, guests, deployed);
  if (unknown.length === 0) return [];
  const vms = guests.filter(({ name }) => unknown.some((node) => node.name === name));
  const off = vms.filter(({ isOff }) => isOff);
  // A preview starts no VM, and cannot ask one that is off.
  const asked = start ? unknown : unknown.filter(({ name }) => !off.some((vm) => vm.name === name));
  const check = async (talosctl: Talosctl) => {
    if (start) await Promise.all(off.map(start));
    const { foreign, stages } = await classify(asked, talosctl, start === undefined);
    const unfinished = vms.filter(({ name }) => (stages.get(name) ?? "maintenance") === "maintenance");
    // Only nodes of a running cluster have ever had data. A node without a configuration can still have it on its other disks.
    const withData = deployed.isBootstrapped
      ? unfinished.filter(({ name }) => unknown.some((node) => node.name === name && (node.vm?.disks.length ?? 0) > 1))
      : [];
    const dataNames = withData.map(({ name, vmId, host }) => `${name}: VM ${vmId} on ${host}`).join(", ");
    const problems = [
      ...problemIf(foreign.length > 0, {
        path: "",
        message: `VMs of this cluster exist that the state of its stack does not have, and they do not accept its credentials (${foreign.join(", ")}): wrong backend?`,
        hint: wrongBackendHint,
      }),
      ...problemIf(withData.length > 0, {
        path: "",
        message: `VMs without a configuration exist that the state does not have, and their data disks can contain data (${dataNames})`,
        hint: "delete the VMs on their hosts if their data is not needed, then run `up` again",
      }),
    ];
    if (problems.length > 0) throw new ConfigError(locate(problems, stackFileName(stack), clusterKey));
    return unfinished.map(({ name, vmId, host }) => ({ name, vmId, host }));
  };
  return withTalosctl(release.talos, deployed, check, start ? undefined : []);
}

/**
 * Returns the deployed cluster with the versions of its nodes that are farthest from the next ones: an interrupted
 * upgrade cannot be undone on some nodes, and the next one must not skip a version on the others. The nodes are only
 * asked if the interrupted upgrade had another goal than the next one.
 */
export async function withRunningVersions(deployed: Deployed, next?: Versions, isPreview = false): Promise<Deployed> {
  const { release, upgradingTo, nodes } = deployed;
  if (!release || !upgradingTo || !next) return deployed;
  if (upgradingTo.talos === next.talos && upgradingTo.kubernetes === next.kubernetes) return deployed;
  const read = async (talosctl: Talosctl) => {
    const configured = [...nodes].flatMap(([name, { address }]) => (address === undefined ? [] : { name, address }));
    const running = configured.map(async (node): Promise<Versions> => {
      const configuration = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
      return { talos: await talosctl.version(node), kubernetes: versionsIn(configuration).kubernetes };
    });
    const versions = await Promise.all(running.map((each) => each.catch(() => release)));
    const farthest = (part: keyof Versions) => {
      const sorted = versions.map((each) => each[part]).sort(compareVersions);
      const [oldest = release[part]] = sorted;
      const newest = sorted.at(-1) ?? oldest;
      return compareVersions(next[part], newest) < 0 ? newest : oldest;
    };
    return { ...deployed, release: { ...release, talos: farthest("talos"), kubernetes: farthest("kubernetes") } };
  };
  return withTalosctl(release.talos, deployed, read, isPreview ? deployed : undefined);
}

/** @param otherwise result of a preview without talosctl */
function withTalosctl<T>(
  talos: string,
  { talosconfig }: Deployed,
  work: (talosctl: Talosctl) => Promise<T>,
  otherwise?: T,
): Promise<T> {
  const cluster = { name: "", talos, nodes: [], talosconfig: async () => talosconfig?.() ?? "" };
  const result = new ClusterTools(cluster).use(({ talosctl }) => work(talosctl));
  return result.catch((error: unknown) => {
    if (otherwise !== undefined && error instanceof ToolError) return otherwise;
    throw error;
  });
}

/**
 * Finds VMs that do not belong to this cluster. Its own VMs have no configuration, because an `up` was interrupted, or
 * accept the credentials in the state. A preview, which can have no access to them, asks once and only judges those
 * that answer.
 */
async function classify(nodes: NodePlan[], talosctl: Talosctl, isPreview: boolean) {
  const stages = new Map<string, string>();
  const ask = async ({ name, addresses: [address = ""] }: NodePlan) => {
    const stage = await talosctl.stage({ name, address }).catch((error: unknown) => {
      return isPreview && !/tls:/.test(messageOf(error)) ? "unreachable" : undefined;
    });
    if (stage !== undefined) stages.set(name, stage);
  };
  const poll = async () => {
    const waiting = nodes.filter(({ name }) => !stages.has(name));
    await Promise.all(waiting.map(ask));
    return waiting.flatMap(({ name }) => (stages.has(name) ? [] : name));
  };
  return { foreign: await waitUntil(poll, isPreview ? 0 : bootSeconds), stages };
}
