import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf, typeOf } from "../../model/urn.ts";

/** Words for the types whose names in their providers mean little to users. */
const words: Record<string, string> = {
  [types.vm]: "VM",
  [types.configurationApply]: "node",
  [types.localCommand]: "step",
  [types.remoteCommand]: "step",
  [types.haResource]: "HA resource",
  [types.clusterFirewall]: "firewall",
  [types.securityGroup]: "security group",
  [types.ipSet]: "IP set",
  [types.firewallRules]: "firewall rules",
  [types.firewallOptions]: "firewall options",
};

/** Names a resource for people: `VM lunacp01`. */
export function labelOf(urn: string): string {
  const [type, name] = [fullTypeOf(urn), nameOf(urn)];
  if (type === types.localCommand && name === "whole-stack") return "deletion guard of the stack";
  return `${words[type] ?? typeOf(urn).replace(/Legacy$/, "")} ${name}`;
}

/** Names resources of one type: `VMs lunacp01, lunacp02`. */
export function labelOfAll(urns: readonly string[]): string {
  const [first = ""] = urns;
  return urns.length > 1
    ? `${words[fullTypeOf(first)] ?? typeOf(first)}s ${urns.map(nameOf).join(", ")}`
    : labelOf(first);
}

/** Returns a message with the resource that it is about, if it has one. */
export function labeled(urn: string | undefined, text: string): string {
  return urn ? `${labelOf(urn)}: ${text}` : text;
}
