import { VmLegacy } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import type * as pulumi from "@pulumi/pulumi";
import { RunError } from "@pulumi/pulumi";
import type { NodePlan } from "../../model/facts.ts";
import { frozenIfOffline } from "../../model/offline.ts";
import { removalSteps } from "../../model/removal-hints.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { machineParts } from "../../talos/nodes/machine-parts.ts";
import { providerOn } from "../group-providers.ts";
import { importedArguments } from "./imported-vm.ts";
import { vmArguments } from "./vm-arguments.ts";
import { emptied } from "./vm-changes.ts";
import { createVmFirewall } from "./vm-firewall.ts";
import { heldInputs, isHeld, reachableHost } from "./vm-holds.ts";

/** Registers the VM of a node. `VmLegacy` is the provider's resource for a VM, and `vmArguments` returns its inputs. */
export function createVm(node: NodePlan, context: MachineContext, common: pulumi.CustomResourceOptions): VmLegacy {
  const { vm: plan } = node;
  if (!plan) throw new Error(`${node.name} has no plan for a VM`);
  const before = context.deployed?.nodes.get(node.name);
  // The deployed host selects the provider, because the plan of a destroy can name a host behind another endpoint.
  const opts = { ...common, ...providerOn(context, before?.host ?? plan.host) };
  const nodeName = reachableHost(node.name, plan.host, context.deployed);
  // After a maintenance, the VM returns to its planned host.
  const host = isHeld(before) ? plan.host : nodeName;
  const args = { ...vmArguments(context, node, { ...plan, host }), nodeName };
  const held = heldInputs(before);
  // For a node that is reinstalled, `Leftovers` replaces the system disk. The provider cannot do that: it doesn't
  // remove a VM's only disk, and it gives a new disk the volume that was at the same list position.
  const isEmptied = context.emptiedNode === node.name;
  if (isEmptied && plan.isImported) {
    throw new RunError(
      `cannot replace ${node.name}, because an imported VM has no boot image; ${removalSteps(node.role)}, then add it again without \`imported\``,
    );
  }
  const isInstalled = before?.address !== undefined && !before.isEmptied && !isEmptied;
  const isUnfinished = before?.vmId !== undefined && before.address === undefined;
  if (plan.isImported) {
    const imported = importedArguments(args, before);
    const ignoreChanges = [...new Set([...imported.ignoreChanges, ...held])];
    return new VmLegacy(node.name, imported.args, {
      ...opts,
      ignoreChanges,
      ...frozenIfOffline(node, [...Object.keys(args), ...ignoreChanges]),
    });
  }
  const vm = new VmLegacy(node.name, isEmptied ? { ...args, ...emptied } : args, {
    ...opts,
    ignoreChanges: [
      // In every run, the provider would report a change for speed limits that aren't set. Manually configured ones are
      // kept.
      ...plan.disks.map((_, index) => `disks[${index}].speed`),
      // A disk that was moved in Proxmox VE can be qcow2. The provider converts no disk, and would replace the EFI disk.
      ...plan.disks.slice(0, before?.disks?.length).map((_, index) => `disks[${index}].fileFormat`),
      "efiDisk.fileFormat",
      // The configuration of an installed node overrides these addresses. If they changed, the provider would restart
      // the VM while it still has its previous configuration. With an old gateway, it could not synchronize its clock,
      // and etcd would not start.
      ...(isInstalled ? ["initialization.ipConfigs"] : []),
      // The provider would put the boot image back into the drive, which `BootImages` empties after the installation.
      ...(isUnfinished ? [] : ["cdrom"]),
      ...held,
    ],
    ...frozenIfOffline(node, Object.keys(args)),
  });
  const { parent, provider } = opts;
  const target = { nodeName: host, vmId: plan.vmId };
  machineParts.set(vm, createVmFirewall(node, context, target, { parent, provider, dependsOn: [vm] }));
  return vm;
}
