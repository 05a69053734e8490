/**
 * `up --refresh`. The refresh is a separate operation: within an update, the program would read the state from before
 * it, and its guards would refuse to create a lost object again.
 */
import { orrery } from "../../config/command-name.ts";
import type { SharedConfig } from "../../config/index.ts";
import { urnsOfNodes } from "../../model/offline.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { fullTypeOf, isPartOf } from "../../model/urn.ts";
import type { EngineStack } from "../engine/engine.ts";
import { resourcesOf, storedIn, withResources } from "../state/format.ts";
import { urnsInOfflineGroups } from "../state-repair/endpoints.ts";
import { withoutLostDisks } from "../state-repair/vm-disks.ts";
import type { StackRun } from "./stack-run.ts";

/** Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/provider.go (`Read`). */
const unreachable = "failed to read resource state due to unreachable cluster";

/** Errors of Proxmox VE for a request that it cannot forward, because the host was removed or is offline. */
const absentHost = /hostname lookup '[^']+' failed|HTTP 595 /;

/**
 * Refreshes and deploys a stack. If Kubernetes is down, it first refreshes only the machines and deploys, which starts
 * them or reports that etcd is lost. The same steps renew a stored kubeconfig that Kubernetes no longer accepts.
 */
export async function deployRefreshed<T>(run: StackRun, stack: EngineStack, deploy: () => Promise<T>): Promise<T> {
  stack.caller.isRefreshed = true;
  if (await refreshAll(run, stack)) return deploy();
  await refreshMachines(run, stack);
  await deploy();
  run.earlierChanges = run.changes;
  if (!(await refreshAll(run, stack))) {
    throw new Error(
      `cannot refresh the add-ons of ${run.stack}, because its Kubernetes API is not available; ` +
        `start its control plane nodes, or if etcd has lost its quorum, run \`${orrery(`restore ${run.stack} --from <snapshot>`)}\``,
    );
  }
  const result = await deploy();
  if (run.touched) run.outcome.result = "changed";
  return result;
}

/** Returns the URNs of the VMs of a cluster's nodes, and of their firewalls. */
export function machinesIn({ opened }: EngineStack): string[] {
  const urns = resourcesOf(opened).map(({ urn }) => urn);
  return urns.filter((urn) => isPartOf(urn, types.talosCluster) && isOfFamily(fullTypeOf(urn), "proxmox"));
}

/** Refreshes all that is outside of Kubernetes. */
export async function refreshMachines(run: StackRun, stack: EngineStack): Promise<void> {
  const resources = resourcesOf(await stack.state.read());
  const machines = resources.filter(({ type, custom }) => custom && !isOfFamily(type, "kubernetes", "pulumi"));
  const urns = machines.map(({ urn }) => urn);
  await refreshResources(run, stack, urns, "refreshing the machines, because the add-ons cannot be read yet");
}

/**
 * Refreshes resources, except the firewall options of VMs whose host in the state is absent. Proxmox VE only reads them
 * on that host, although the VM has moved or is lost. The engine saves the other results of a failed refresh.
 * Source: github.com/proxmox/pve-firewall, src/PVE/API2/Firewall/VM.pm (`proxyto` of `get_options`).
 * @param urns empty for all resources
 */
export async function refreshResources(
  run: StackRun,
  stack: EngineStack,
  urns: string[],
  phase: string,
): Promise<void> {
  const skipped = unrefreshedUrns(run, stack);
  const targets = urns.filter((urn) => !skipped?.includes(urn));
  try {
    await stack.refresh(targets, { ...run.begin(phase), exclude: targets.length > 0 ? undefined : skipped });
  } catch (error) {
    const failures = run.tracker.errors.filter(({ urn }) => urn && fullTypeOf(urn) !== types.stack);
    const isOnlyOptions = failures.every(
      ({ urn = "", text }) => fullTypeOf(urn) === types.firewallOptions && absentHost.test(text),
    );
    if (failures.length === 0 || !isOnlyOptions || run.stopped.aborted) throw error;
    run.tracker.clearFailures();
  }
  await removeLostDisks(stack);
}

async function removeLostDisks({ state }: EngineStack): Promise<void> {
  const refreshed = await state.read();
  const read = resourcesOf(refreshed);
  const resources = read.map((each) => withoutLostDisks(each));
  if (resources.some((each, index) => each !== read[index]))
    await state.replace(refreshed, withResources(refreshed, resources));
}

/** Returns the resources that a refresh leaves out: unreadable images, and what is on offline machines. */
export function unrefreshedUrns({ unreadable, plan, context }: StackRun, stack: EngineStack): string[] | undefined {
  const urns = [...(unreadable?.urns ?? []), ...offlineUrns(stack, context.selection.files.shared.proxmox, plan)];
  return urns.length > 0 ? urns : undefined;
}

/** Returns the resources on the hosts and nodes that the stack files mark as offline. */
export function offlineUrns(stack: EngineStack, proxmox: SharedConfig["proxmox"], plan: StackRun["plan"]): string[] {
  const { hosts } = proxmox;
  const planned = plan?.facts.nodes ?? [];
  const removed = [...stack.deployed.nodes].filter(([name]) => plan && !planned.some((node) => node.name === name));
  const offline = [
    ...planned.flatMap(({ name, isOffline }) => (isOffline ? name : [])),
    ...removed.flatMap(([name, { host = "" }]) => (hosts[host]?.offline ? name : [])),
  ];
  // The Talos provider reads no node, and the engine fails if the dependencies of an excluded resource change.
  const vms = urnsOfNodes(stack.deployed, offline).filter((urn) => isOfFamily(fullTypeOf(urn), "proxmox"));
  return [...vms, ...urnsInOfflineGroups(stack, proxmox)];
}

/** Returns false if Kubernetes is down. */
async function refreshAll(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (storedIn(stack.opened).isEmpty) return true;
  try {
    await refreshResources(run, stack, [], "refreshing");
    return true;
  } catch (error) {
    if (!run.tracker.errors.some(({ text }) => text.includes(unreachable))) throw error;
    // The provider reports each object, and recommends deleting it from the state.
    run.tracker.clearFailures();
    run.tracker.clearWarnings();
    return false;
  }
}
