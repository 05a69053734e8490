/**
 * Checks a downstream cluster before its machines change: whether its hosts are up, whether it is reachable, whether it
 * would lose data, and whether a disruption budget blocks a drain.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: pkg/proxmox/goproxmox/api_client.go (`DeleteVM` needs
 * the host in `proxmoxNode`, even for a VM that is gone), internal/service/vmservice/find.go (follows a moved VM, unless its
 * machine is being deleted).
 */

import { type Rollout, rolloutSetting } from "../../../config/rollout.ts";
import { describeSetting } from "../../../model/answers.ts";
import type { WarningLog } from "../../../model/effects.ts";
import { textsOf } from "../../../model/findings.ts";
import { decided } from "../../../model/guards.ts";
import { observe } from "../../../model/observation.ts";
import { refusedIf, type Verdict } from "../../../model/verdict.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { splitByProtection } from "../../../operations/gate/blocking-budgets.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { describeBudgets, warnOfBudgets } from "../../../operations/nodes/budget-preview.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import { type LossSettings, type MachineDeletion, machineDeletionVerdict, nodesOf } from "./machine-loss.ts";
import type { ManagementView } from "./management-view.ts";
import { strandedByDeletions } from "./stranded-machines.ts";
import { proxmoxTypes } from "./vm-match.ts";

export interface PreflightRequest extends LossSettings, Pick<Rollout, "overrideBudgets"> {
  cluster: string;
  deletions: readonly MachineDeletion[];
  /** Groups of machines for whose readiness the run waits. */
  awaited: readonly string[];
  /** Whether the user has requested these deletions with `replace`, which does not wait for other machines. */
  isRequested: boolean;
  /** Whether the step changes workers that are deployed. */
  updatesWorkers: boolean;
  /**
   * Whether this is an update that has changed nothing yet. Only then is an unreachable cluster refused here: a preview
   * may run on a computer without a route to it, and later steps can briefly interrupt its API.
   */
  isEarly: boolean;
  /** @default hosts are not checked */
  proxmox?: Client;
  /** Hosts from which new machines are cloned. */
  templateHosts: readonly string[];
  log: WarningLog;
}

export async function runPreflight(view: ManagementView, preflight: PreflightRequest): Promise<Verdict> {
  const { cluster, deletions, isEarly } = preflight;
  const machines = await view.machines(cluster);
  const outage = (problem?: string): Verdict => decided("downstream-outage", refusedIf(problem));
  const problem = (await hostProblem(view, machines, preflight)) ?? (await waitProblem(view, machines, preflight));
  if (problem) return outage(problem);
  let hasAnswered = false;
  const read = async () => {
    const seen = await observe(() => view.volumes(cluster));
    hasAnswered = seen.isKnown;
    const stranded = seen.isKnown ? strandedByDeletions(seen.value, deletions, preflight.trustedVolumeDrivers) : [];
    for (const warning of textsOf(stranded, "warning")) preflight.log(`in the cluster ${cluster}, ${warning}`);
    return seen;
  };
  const loss = await machineDeletionVerdict(cluster, deletions, read, preflight);
  if (hasAnswered) await nameBudgets(view, preflight);
  const silence = outage(isEarly && loss.kind === "unknown" ? loss.text : undefined);
  return silence.kind === "allowed" ? loss : silence;
}

async function hostProblem(
  view: ManagementView,
  machines: Machine[],
  preflight: PreflightRequest,
): Promise<string | undefined> {
  const { cluster, deletions, proxmox, templateHosts, isRequested } = preflight;
  const leaving = deletions.flatMap((each) => each.machines);
  // A rollout also waits for the machines that the health check has deleted.
  const earlier = machines.filter(
    ({ deleting, group }) => deleting && !isRequested && leaving.some((each) => each.group === group),
  );
  const all = [...new Set([...leaving, ...earlier])];
  const isCloned = deletions.some(({ surplus }) => surplus === undefined);
  if (!proxmox || !all.some(({ ready }) => isCloned || !ready)) return undefined;
  const vms = await view.list<NamespacedObject & { status?: { proxmoxNode?: string } }>(proxmoxTypes.machine);
  const placed = all.flatMap(({ name, ready, hostName = name }) => {
    const host = vms.find(({ metadata }) => metadata.namespace === cluster && metadata.name === hostName)?.status
      ?.proxmoxNode;
    return host ? { name, ready, host } : [];
  });
  if (placed.length === 0) return undefined;
  const inventory = await observe(() => readInventory(proxmox));
  if (!inventory.isKnown) {
    // Continue without Proxmox VE if all machines are ready. Cluster API has its own access to it, and only deletes a
    // ready machine after its replacement has started.
    if (!isRequested && placed.every(({ ready }) => ready)) return undefined;
    throw new Error(inventory.reason);
  }
  const { hosts, guests } = inventory.value;
  const isDown = (host: string): boolean => !hosts.some(({ name, status }) => name === host && status !== "offline");
  const stuck = placed
    .filter(({ ready, host }) => !ready && isDown(host))
    .map(({ name, host }) => `${name} on ${host}`);
  // Also consider where the templates are now. The provider finds them by their tags, even after a user has moved them.
  const templates = guests.filter(
    ({ isTemplate, tags }) => isTemplate && tags.some((tag) => tag.startsWith("orrery-template")),
  );
  if (isCloned && [...templateHosts, ...templates.map(({ host }) => host)].every(isDown))
    stuck.push(...new Set(templateHosts.map((host) => `the templates on ${host}`)));
  if (stuck.length === 0) return undefined;
  return (
    `\`up\` will not change machines of the cluster ${cluster}, because Cluster API can neither delete nor clone a VM on a host that is offline: ${stuck.join(", ")}; ` +
    "start the host; if it stays off, move these VMs to another host: docs/downstream-clusters.md#a-host-is-down"
  );
}

/**
 * Returns a problem if `up` would wait for a cluster that is down. Any update of the workers waits until they are
 * ready, even if it deletes no machine.
 */
async function waitProblem(
  view: ManagementView,
  machines: Machine[],
  preflight: PreflightRequest,
): Promise<string | undefined> {
  const { cluster, deletions, awaited, updatesWorkers } = preflight;
  if (!updatesWorkers || awaited.length === 0 || deletions.length > 0) return undefined;
  const planes = machines.filter(({ controlPlane, node }) => controlPlane && node);
  if (planes.length === 0 || planes.some(({ ready }) => ready)) {
    const failed = machines.filter((each) => each.node && !each.ready && !each.deleting && !each.controlPlane);
    if (failed.length > 0)
      preflight.log(
        `cluster ${cluster}: \`up\` can wait up to an hour for ${failed.map(({ name }) => name).join(", ")} to become ready; start the VMs, or set ${describeSetting("downstream.wait", false)}`,
      );
    return undefined;
  }
  const seen = await observe(() => view.budgets(cluster));
  if (seen.isKnown) return undefined;
  return `\`up\` would wait for the cluster ${cluster}, which has no ready control plane (${seen.reason}); start its VMs and their hosts, or set ${describeSetting("downstream.wait", false)}`;
}

/**
 * Warns about disruption budgets that block a drain. It does not refuse, because a budget can change before the
 * drain.
 */
async function nameBudgets(view: ManagementView, preflight: PreflightRequest): Promise<void> {
  const { cluster, deletions, awaited, isRequested } = preflight;
  const prefix = `cluster ${cluster}: `;
  const log = (text: string): void => preflight.log(prefix + text);
  const seen = await observe(() => view.budgets(cluster));
  if (!seen.isKnown) return log(`cannot check its disruption budgets: ${seen.reason}`);
  const isWatched = ({ controlPlane, group }: Machine) => isRequested || controlPlane || awaited.includes(group);
  const blocking = (watched: boolean) => {
    const drained = nodesOf(deletions.filter(({ machines }) => machines.every(isWatched) === watched));
    return seen.value.filter(({ nodes }) => nodes.some((node) => drained.includes(node)));
  };
  warnOfBudgets(blocking(true), preflight, prefix);
  const { protections, ordinary: others } = splitByProtection(blocking(false));
  for (const protection of protections)
    log(`expect a blocked drain, because ${protection}; \`up\` does not wait for it`);
  if (others.length > 0)
    log(
      `${describeBudgets(others)}; \`up\` does not wait for this drain; if it does not end, add replicas, or run \`up\` again with these budgets in ${rolloutSetting("overrideBudgets")}`,
    );
}
