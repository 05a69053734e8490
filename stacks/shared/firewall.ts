import { FirewallLegacy } from "@muhlba91/pulumi-proxmoxve/cluster/firewallLegacy.js";
import { IpsetLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/ipsetLegacy.js";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../../config/index.ts";
import { canonicalAddress, nthSubnet, parseRange } from "../../facts/ranges.ts";
import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { resourceHook, whenKnown } from "../../operations/hooks/hooks.ts";

/**
 * Enables the firewall of the data center, which also enables the firewall of every host. Never disables it, because
 * other VMs may need it. Allows traffic between hosts and from administrators before it sets the input policy.
 */
export function clusterFirewall(config: SharedConfig, opts: pulumi.CustomResourceOptions): void {
  const api = new ProxmoxApi(config.proxmox);
  // The provider does not reset the options when it deletes them. Without the rules and the IP set that are deleted next,
  // the hosts would reject administrators.
  const accept = new pulumi.ResourceHook("firewall-accepts", () =>
    api.call("PUT", "/cluster/firewall/options", { policy_in: "ACCEPT" }),
  );
  if (!config.firewall.enabled) return;
  const { inputPolicy, managementRanges } = config.firewall;
  // Proxmox VE allows members of this IP set to access the API, consoles and SSH of every host. Source:
  // pve-firewall.adoc.
  const ranges = managementRanges.flatMap(storedRange);
  const setArgs = { name: "management", cidrs: ranges.map((name) => ({ name })) };
  const setOpts = { ...opts, hooks: { beforeDelete: [accept] } };
  const management = ranges.length > 0 ? [new IpsetLegacy("management", setArgs, setOpts)] : [];
  const dependsOn = [...management, ...hostRules(config, opts)];
  // Without `ebtables`, the provider would disable the MAC address filter for the Ethernet frames of all VMs.
  const args = { enabled: true, ebtables: true, inputPolicy, outputPolicy: "ACCEPT" };
  // The provider adopts an existing IP set without adding ranges to it.
  const complete = resourceHook("management-ranges", async () => {
    const found = await Promise.all(management.map(({ cidrs }) => whenKnown(cidrs)));
    const missing = ranges.filter((range) => !found.flat().some((member) => member?.name === range));
    if (missing.length === 0) return;
    throw new Error(
      `the IP set management already existed without ${missing.join(", ")}; run \`up\` again to replace it`,
    );
  });
  new FirewallLegacy("firewall", args, {
    ...opts,
    dependsOn,
    // The provider replaces a changed IP set. The policy is set again once the new one is complete.
    replaceWith: management,
    deleteBeforeReplace: true,
    hooks: { beforeCreate: [complete], beforeUpdate: [complete], beforeDelete: [accept] },
  });
}

/**
 * Returns ranges as Proxmox VE stores them in an IP set: single addresses without a prefix length, and all addresses as
 * two halves.
 */
function storedRange(range: string): string[] {
  const parsed = parseRange(range);
  if (parsed.prefixLength === 0) return [0, 1].flatMap((half) => nthSubnet(parsed, 1, half) ?? []);
  return [parsed.first === parsed.last ? canonicalAddress(range) : parsed.cidr];
}

/** Hosts exchange VXLAN and BGP traffic. Exit nodes route the zone's traffic through a separate pair of interfaces. */
function hostRules({ firewall, proxmox, sdn }: SharedConfig, opts: pulumi.CustomResourceOptions): pulumi.Resource[] {
  if (firewall.inputPolicy === "ACCEPT") return [];
  const accept = { type: "in", action: "ACCEPT" };
  const hosts = Object.entries(proxmox.hosts).flatMap(([host, { addresses }]) =>
    addresses.map((source) => ({ ...accept, source, comment: `host ${host}` })),
  );
  const exits = (sdn?.exitNodes.length ?? 0) > 0 ? [`xvrf_${sdn?.zone}`, `xvrfp_${sdn?.zone}`] : [];
  const rules = [...hosts, ...exits.map((iface) => ({ ...accept, iface, comment: "exit of the EVPN zone" }))];
  return rules.length > 0 ? [new RulesLegacy("host-rules", { rules }, opts)] : [];
}
