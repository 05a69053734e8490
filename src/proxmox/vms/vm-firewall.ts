/** The firewall of a node's VM: one rule that refers to the cluster's security group, and options that drop the rest. */
import { OptionsLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/optionsLegacy.js";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import type * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../model/facts.ts";
import { frozenIfOffline, hasResource } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { providerOnly } from "../firewall/rule-keeper.ts";
import { nodeRule } from "../firewall/vm-filter.ts";

/**
 * Returns the resources that the VM needs while its node runs.
 * @param opts with the VM in `dependsOn`
 */
export function createVmFirewall(
  node: NodePlan,
  { securityGroup, deployed, ruleLists = providerOnly }: MachineContext,
  target: { nodeName: string; vmId: number },
  opts: pulumi.CustomResourceOptions & { dependsOn: pulumi.Resource[] },
): pulumi.Resource[] {
  const common = { ...opts, ...frozenIfOffline(node) };
  const createRules = (args: object) => (own: pulumi.CustomResourceOptions) =>
    new RulesLegacy(node.name, { ...target, ...args }, own);
  if (!securityGroup) return ruleLists.keep(node.name, createRules({}), common);
  if (!hasResource(node, types.firewallOptions, deployed)) return [];
  // The rules come first, because the options drop all other traffic. Both are deleted before the VM: if its deletion
  // failed, the provider would refuse to create rules that still exist.
  const rule = { securityGroup, comment: nodeRule(securityGroup).comment };
  const rules = ruleLists.register(node.name, createRules({ rules: [rule] }), common);
  // Does not filter addresses, because Proxmox does not know loopbacks, the virtual IP and pods.
  const options = new OptionsLegacy(
    node.name,
    { ...target, enabled: true, inputPolicy: "DROP", outputPolicy: "ACCEPT", ipfilter: false, ndp: true, radv: false },
    { ...common, dependsOn: [...opts.dependsOn, ...rules] },
  );
  return [...rules, options];
}
