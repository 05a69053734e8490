/**
 * Handles the firewall resources of Pulumi's Proxmox VE provider, which earlier Orrery versions stored in the state.
 * Deleting them would delete the whole IP set, and rules by their former position. Pulumi only skips that if the state
 * has `retainOnDelete`, so they are registered again with that option before they are dropped.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall (`ipSetDelete`,
 * `RulesDelete`).
 */
import { FirewallLegacy } from "@muhlba91/pulumi-proxmoxve/cluster/firewallLegacy.js";
import { IpsetLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/ipsetLegacy.js";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import type * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../../../components/network/api-resources.ts";
import { types } from "../../../model/resource-types.ts";
import type { FormerFirewall } from "./take-over.compat.ts";

function storedIn(context: ApiContext) {
  return {
    options: context.state.outputsOf(types.clusterFirewall, "firewall"),
    set: context.state.outputsOf(types.ipSet, "management"),
    rules: context.state.outputsOf(types.firewallRules, "host-rules"),
  };
}

/**
 * Returns what these resources have deployed; undefined if the state has none.
 * @param ranges management ranges in the stack file. Other members of the IP set don't count as Orrery's, because a
 * refresh also stores those that administrators have added
 */
export function formerFirewall(context: ApiContext, ranges: string[]): FormerFirewall | undefined {
  const { options, set, rules } = storedIn(context);
  if (!options && !set && !rules) return undefined;
  // Only claim the members if the state also has the options. Otherwise, the provider may have adopted an existing set.
  const members = ((options && set?.cidrs) ?? []) as { name: string }[];
  return {
    inputPolicy: options?.inputPolicy as string | undefined,
    ranges: ranges.filter((range) => members.some(({ name }) => name === range)),
    hasRules: rules !== undefined,
  };
}

/**
 * Registers the former resources that the state has, with options that keep them from changing or deleting anything.
 */
export function retainFormerResources(context: ApiContext, opts: pulumi.CustomResourceOptions): pulumi.Resource[] {
  const { options, set, rules } = storedIn(context);
  const retained = (...ignoreChanges: string[]) => ({ ...opts, retainOnDelete: true, ignoreChanges });
  const policies = ["enabled", "ebtables", "logRatelimit", "inputPolicy", "outputPolicy", "forwardPolicy"];
  return [
    ...(options ? [new FirewallLegacy("firewall", {}, retained(...policies))] : []),
    ...(set ? [new IpsetLegacy("management", { name: "management" }, retained("cidrs", "comment"))] : []),
    ...(rules ? [new RulesLegacy("host-rules", {}, retained("rules"))] : []),
  ];
}
