/**
 * `up --refresh`. The refresh is a separate operation: within an update, the program would read the state from before
 * it, and its guards would refuse to create a lost object again.
 */
import { orrery } from "../../config/command-name.ts";
import { isOfFamily, types } from "../../facts/resource-types.ts";
import { fullTypeOf } from "../../facts/urn.ts";
import { isSilence } from "../../machines/proxmox/connection.ts";
import { hostOf } from "../../machines/proxmox/stored-groups.ts";
import { type ListedHost, readInventory } from "../../machines/proxmox/vm-inventory.ts";
import { proxmoxOf } from "../access/proxmox.ts";
import type { EngineStack } from "../engine/engine.ts";
import { resourcesOf } from "../state/format.ts";
import type { StackRun } from "./stack-run.ts";

/** Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/provider.go (`Read`). */
const unreachable = "failed to read resource state due to unreachable cluster";

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/** Errors of Proxmox VE for a request that it cannot forward, because the host was removed or is offline. */
const absentHost = /hostname lookup '[^']+' failed|HTTP 595 /;

/**
 * Refreshes and deploys a stack. If Kubernetes is down, it first does both for the machines alone, which starts them or
 * reports that etcd is lost.
 */
export async function deployRefreshed<T>(run: StackRun, stack: EngineStack, deploy: () => Promise<T>): Promise<T> {
  if (await refreshAll(run, stack)) return deploy();
  const resources = resourcesOf(await stack.state.read());
  const machines = resources.filter(({ type, custom }) => custom && !isOfFamily(type, "kubernetes", "pulumi"));
  const urns = machines.map(({ urn }) => urn);
  await refreshResources(run, stack, urns, "refreshing the machines, because Kubernetes is down");
  await deploy();
  run.earlierChanges = run.changes;
  if (!(await refreshAll(run, stack))) {
    throw new Error(
      `cannot refresh the add-ons of ${run.stack}, because its Kubernetes API is not available; ` +
        `start its control planes, or if etcd has lost its quorum, run \`${orrery(`restore ${run.stack} --from <snapshot>`)}\``,
    );
  }
  const result = await deploy();
  if (run.touched) run.outcome.result = "changed";
  return result;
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
  try {
    await stack.refresh(urns, { ...run.begin(phase), exclude: urns.length > 0 ? undefined : run.unreadable });
  } catch (error) {
    const failures = run.tracker.errors.filter(({ urn }) => urn && fullTypeOf(urn) !== types.stack);
    const isOnlyOptions = failures.every(
      ({ urn = "", text }) => fullTypeOf(urn) === types.firewallOptions && absentHost.test(text),
    );
    if (failures.length === 0 || !isOnlyOptions || run.stopped.aborted) throw error;
    run.tracker.clearFailures();
  }
}

/**
 * Excludes the boot images of hosts that do not answer from the refresh of a run. The provider would take them for deleted,
 * and each later `up` would fail to create them until the host is back. Those of hosts that have left the stack file must
 * leave the state.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
 * @throws Error if no endpoint can be read
 */
export async function excludeOfflineImages(run: StackRun, stack: EngineStack): Promise<void> {
  const { proxmox } = run.fleet.selection.files.shared;
  const images = resourcesOf(stack.opened).filter(
    (each) => fileTypes.includes(each.type) && proxmox.hosts[hostOf(each) ?? ""],
  );
  if (images.length === 0) return;
  const api = await proxmoxOf(stack.engine, stack.name, proxmox);
  const { hosts } = await readInventory(api);
  const problemOf = async ({ name, status }: ListedHost) => {
    const image = images.find((each) => hostOf(each) === name);
    if (!image) return undefined;
    if (status !== "online") return "is not online";
    // A host is listed as online for some seconds after it has failed, and while only its API is down.
    return api.call("GET", `/nodes/${name}/storage/${image.outputs?.datastoreId}/content?content=iso`).then(
      () => undefined,
      (error) => (isSilence(error) ? "does not answer" : undefined),
    );
  };
  const problems = await Promise.all(hosts.map(problemOf));
  for (const [index, { name }] of hosts.entries()) {
    if (!problems[index]) continue;
    const urns = images.filter((each) => hostOf(each) === name).map(({ urn }) => urn);
    run.unreadable = [...(run.unreadable ?? []), ...urns];
    run.outcome.warnings.push(`the boot images on ${name} were not refreshed, because this host ${problems[index]}`);
  }
}

/** Returns false if Kubernetes is down. */
async function refreshAll(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (!stack.opened.deployment?.resources?.length) return true;
  try {
    await refreshResources(run, stack, [], "refreshing");
    return true;
  } catch (error) {
    if (!run.tracker.errors.some(({ text }) => text.includes(unreachable))) throw error;
    // The provider reports each object, and recommends deleting it from the state.
    run.tracker.clearFailures();
    run.tracker.warnings.length = 0;
    return false;
  }
}
