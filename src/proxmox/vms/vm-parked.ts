/**
 * Keeps the VM of a removed node while its host is down, because Proxmox VE can only delete a VM on a running host. The
 * node leaves its cluster, and its VM stays in the state. The first `up` after the repair deletes it.
 */
import { OptionsLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/optionsLegacy.js";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import { VmLegacy } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import type * as pulumi from "@pulumi/pulumi";
import { type UndeletableVm, urnsOfNodes } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { providerOn } from "../group-providers.ts";

/** Registers the stored resources of a VM with their stored inputs. */
export function keepVm(parked: UndeletableVm, context: MachineContext, common: pulumi.CustomResourceOptions): void {
  const { name, host, vmId } = parked;
  const { deployed } = context;
  const urns = deployed ? urnsOfNodes(deployed, [name]) : [];
  const stored = (type: string) => deployed?.resources.ofType(type).find(({ urn }) => urns.includes(urn));
  // The provider compares the inputs with its own state, unless `ignoreChanges` names each of them.
  const frozen = (type: string) => ({
    ignoreChanges: ["*", ...Object.keys(stored(type)?.outputs ?? {}).filter(isInput)],
  });
  const opts = { ...common, ...providerOn(context, host) };
  const { parent, provider } = opts;
  const target = { nodeName: host, vmId };
  const vm = new VmLegacy(name, target, { ...opts, ...frozen(types.vm) });
  const dependsOn: pulumi.Resource[] = [vm];
  if (stored(types.firewallRules))
    dependsOn.push(new RulesLegacy(name, target, { parent, provider, dependsOn: vm, ...frozen(types.firewallRules) }));
  if (stored(types.firewallOptions))
    new OptionsLegacy(name, target, { parent, provider, dependsOn, ...frozen(types.firewallOptions) });
}

function isInput(key: string): boolean {
  return key !== "id" && !key.startsWith("__");
}
