/** Checks the options of VMs that depend on other settings. */
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { forAllNodes, type Problem, problemIf } from "../../config/problems.ts";
import type { NodePlan } from "../../model/facts.ts";
import { settingsPath } from "../../talos/nodes/node-settings.ts";
import { isMark } from "./vm-marks.ts";

export function vmOptionProblems(config: ClusterConfig, { proxmox }: SharedConfig, nodes: NodePlan[]): Problem[] {
  return forAllNodes(nodes, (node) => {
    const { name, vm, gpu, settings } = node;
    if (!vm) return [];
    const { sockets = 1, ha, tags = [], pciDevices = [], usbDevices = [] } = settings;
    const local = vm.disks.find(({ storage }) => proxmox.storages[storage]?.shared === false);
    const isReplicated = typeof ha === "object" && ha.replicated;
    return [
      ...problemIf(vm.cores % sockets !== 0, {
        path: settingsPath(config, node, "sockets"),
        value: sockets,
        message: `the ${vm.cores} cores of ${name} cannot be spread evenly over its sockets`,
        allowed: "a divisor of `cores`, which counts the cores of all sockets",
      }),
      ...problemIf(tags.some(isMark), {
        path: settingsPath(config, node, "tags"),
        value: tags.find(isMark),
        message: "is a tag that the commands `maintain` and `shutdown` use",
      }),
      ...problemIf(Boolean(ha) && (gpu !== undefined || pciDevices.length + usbDevices.length > 0), {
        path: settingsPath(config, node, "ha"),
        message: `${name} uses devices of its host, so it cannot start on another one`,
        hint: "set ha: false for this node",
      }),
      ...problemIf(Boolean(ha) && local !== undefined && !isReplicated, {
        path: settingsPath(config, node, "ha"),
        message: `${name} has a disk on the local storage "${local?.storage}", so it cannot start on another host`,
        hint: "use a shared storage, or set ha: { replicated: true } if Proxmox VE replicates the VM",
      }),
    ];
  });
}
