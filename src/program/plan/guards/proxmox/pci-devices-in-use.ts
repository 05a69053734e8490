/** Checks for PCI devices that a node cannot get yet, because a node that is being removed still has them. */

import {
  type ClusterConfig,
  type Problem,
  problemIf,
  type SharedConfig,
  uniqueByPath,
} from "../../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import { competesWith, type DeviceUse, devicesOn, deviceUses } from "../../../../talos/nodes/node-devices.ts";

/**
 * Returns the devices that a removed node still has. Pulumi deletes its VM last, and Proxmox VE does not start another
 * VM with the device before that. Paths are relative to `orrery:cluster`.
 */
export function heldDeviceProblems(
  { nodes }: Deployed,
  config: ClusterConfig,
  planned: NodePlan[],
  proxmox: SharedConfig["proxmox"],
): Problem[] {
  const held = [...nodes].flatMap(([node, { host, isOff, pciMappings = [] }]) => {
    if (!host || isOff || planned.some(({ name }) => name === node)) return [];
    return pciMappings.flatMap((mapping): DeviceUse | [] => {
      const device = { kind: "PCI", mapping, path: "" } as const;
      const paths = devicesOn(host, device, proxmox) ?? [];
      return paths.length > 0 ? { node, device, host, paths } : [];
    });
  });
  const placed = planned.flatMap((member) => (member.vm ? { member, host: member.vm.host } : []));
  const uses = deviceUses(placed, config, proxmox);
  return uniqueByPath(
    uses.flatMap((use) => {
      const [holders = [], users = []] = [held, uses].map((all) => all.filter((each) => competesWith(each, use)));
      const names = holders.map(({ node }) => node).join(" and ");
      return problemIf(holders.length > 0 && holders.length + users.length > use.paths.length, {
        path: use.device.path,
        value: use.device.mapping,
        message: `${use.node} cannot start while the device belongs to ${names}, which \`up\` only removes at its end`,
        hint: `first deploy the removal of ${names} alone`,
      });
    }),
  );
}
