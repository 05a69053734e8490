/** Reports what `up` does not do while hosts are offline or in maintenance, or VMs are shut down. Pure functions. */

import { orrery } from "../../../config/command-name.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { describeSetting } from "../../../model/answers.ts";
import type { Warning } from "../../../model/effects.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { type Finding, refusals, warnings } from "../../../model/findings.ts";
import type { Observed } from "../../../model/observed.ts";
import { undeletableVms } from "../../../model/offline.ts";
import { overrideKey } from "../../../talos/nodes/node-settings.ts";

export function postponedWarnings(nodes: readonly NodePlan[], deployed: Observed, stack: string): Warning[] {
  const reasons = nodes.flatMap(({ name, vm }) => {
    const { live } = deployed.nodes.get(name) ?? {};
    if (!vm || !live) return [];
    const { host, maintainedHost } = live;
    if (maintainedHost) {
      const hint = `\`${orrery(`resume ${maintainedHost}`)}\` ends the maintenance`;
      return { name, cause: `host ${maintainedHost} is in maintenance`, effect: `unchanged; ${hint}` };
    }
    if (live.isShutDown) {
      const hint = `\`${orrery(`power-on ${stack}`)}\` starts it`;
      return { name, cause: `cluster ${stack} was shut down`, effect: `off; ${hint}` };
    }
    const blocked = [vm.host, ...(live.isOffline ? [host] : [])].find((each) => deployed.unavailableHosts?.has(each));
    if (vm.host === host || blocked === undefined) return [];
    const cause = `host ${blocked} ${deployed.unavailableHosts?.get(blocked)}`;
    return { name, cause, effect: `on ${host}; a later \`up\` moves it to ${vm.host}` };
  });
  return [...Map.groupBy(reasons, ({ cause, effect }) => cause + effect).values()].map((group) => {
    const [{ cause, effect } = { cause: "", effect: "" }] = group;
    const names = group.map(({ name }) => name);
    const text = `${cause}, so \`up\` leaves the VM${names.length > 1 ? "s" : ""} of ${names.join(", ")} ${effect}`;
    return { text, reason: "postponed", nodes: names };
  });
}

/** Returns why new VMs cannot be created; undefined if their hosts are available. */
export function newVmProblem(nodes: readonly NodePlan[], deployed: Observed): string | undefined {
  const problems = nodes.flatMap((node) => {
    const reason = node.vm && deployed.unavailableHosts?.get(node.vm.host);
    if (!reason || deployed.nodes.get(node.name)?.vmId !== undefined) return [];
    return (
      `cannot create the VM of ${node.name}, because host ${node.vm?.host} ${reason}; ` +
      `wait until it is back, or set \`overrides.${overrideKey(node)}.host\` to another one`
    );
  });
  return problems.length > 0 ? problems.join("\n") : undefined;
}

/** Checks the VMs of removed nodes whose hosts are down. */
export function undeletableVmFindings(
  nodes: readonly NodePlan[],
  deployed: Observed,
  { hosts }: SharedConfig["proxmox"],
): Finding[] {
  const vms = undeletableVms(nodes, deployed);
  const waiting = vms.filter(({ host }) => hosts[host]?.offline);
  const problems = vms
    .filter((vm) => !waiting.includes(vm))
    .map(
      ({ name, host }) =>
        `cannot delete the VM of ${name}, because host ${host} is offline; to remove the node now and its VM later, ` +
        `set ${describeSetting(`proxmox.hosts.${host}.offline`, true)} in orrery:shared; if the host is lost, see docs/lost-nodes.md#a-host-is-lost`,
    );
  const notes = waiting.map(
    ({ name, vmId, host }) =>
      `VM ${vmId} of the removed node ${name} stays on ${host}, which is offline; as soon as the host is back, remove its \`offline\` and run \`up\`, which deletes the VM`,
  );
  return [...refusals(...problems), ...warnings(...notes)];
}
