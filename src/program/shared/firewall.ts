import * as pulumi from "@pulumi/pulumi";
import { type ApiContext, ApiResources, type ChangePlan } from "../../../components/network/api-resources.ts";
import { needsRealCluster } from "../../config/command-name.ts";
import type { SharedConfig } from "../../config/index.ts";
import { canonicalAddress, nthSubnet, parseRange } from "../../model/ranges.ts";
import type { GroupProvider } from "../../proxmox/group-providers.ts";
import { firewallName } from "../../proxmox/stored-groups.ts";
import { enablingPlan, type FirewallSettings, ownPrefix, restoringPlan } from "./firewall/changes.ts";
import type { DormantRules } from "./firewall/dormant-rules.ts";
import { formerFirewall, retainFormerResources } from "./firewall/former-resources.compat.ts";
import { isOn } from "./firewall/options.ts";
import { FirewallRequests, type HostRule } from "./firewall/requests.ts";
import { type FormerFirewall, takeOver } from "./firewall/take-over.compat.ts";

type Settings = FirewallSettings & { isEnabled: boolean };

/**
 * Enables the firewall of the data center, which also enables the firewall of every host. It calls the API directly,
 * because Pulumi's provider writes all options, replaces all members of an IP set, and deletes rules by their former
 * position.
 */
export function clusterFirewall(config: SharedConfig, context: ApiContext, { suffix, provider }: GroupProvider): void {
  const name = `${firewallName}${suffix}`;
  const settings = firewallSettings(config);
  const former = suffix ? undefined : formerFirewall(context, settings.ranges);
  const requests = new FirewallRequests(context.api);
  const resources = new ApiResources<Settings>(`firewall${suffix}`, context, (wanted, deployed) =>
    planFirewall(requests, wanted, deployed, deployed ? undefined : former),
  );
  // Earlier Orrery versions used the provider's firewall resources, whose state refers to this hook. So it must exist.
  if (former) new pulumi.ResourceHook("firewall-accepts", () => {});
  const deployed = resources.deployed(name);
  // Keep those former resources until the firewall next changes, so that an unchanged stack previews no changes.
  const isRetained = !deployed || (settings.isEnabled && JSON.stringify(deployed) === JSON.stringify(settings));
  const dependsOn = isRetained && !suffix ? retainFormerResources(context, { provider }) : [];
  if (settings.isEnabled || dependsOn.length > 0) resources.add(name, settings, { dependsOn });
}

/** Returns the API requests that enable the firewall, or that undo Orrery's changes if it is no longer wanted. */
export async function planFirewall(
  requests: FirewallRequests,
  wanted: Settings | undefined,
  deployed?: Settings,
  former?: FormerFirewall,
): Promise<ChangePlan> {
  const found = await requests.read();
  const { changes, firewall } = former ? takeOver(requests, found, former) : { changes: [], firewall: found };
  const plan = wanted?.isEnabled
    ? enablingPlan(requests, firewall, wanted, deployed ?? former)
    : restoringPlan(requests, firewall);
  const all = { ...plan, changes: [...changes, ...plan.changes] };
  const isEnabling = wanted?.isEnabled && !isOn(found.options) && plan.refusal === undefined;
  return isEnabling ? withDormantRules(all, await requests.dormantRules()) : all;
}

/**
 * Refuses to enable the firewall if that would activate rules that aren't Orrery's. Any guest with an enabled firewall
 * counts, because it drops connections by default. A host only counts if one of its rules can refuse traffic.
 */
function withDormantRules(plan: ChangePlan, { guests, others, unknown }: DormantRules): ChangePlan {
  const enabling = "enabling the firewall of the data center";
  const enable = `run \`${needsRealCluster("pvesh set /cluster/firewall/options --enable 1 --policy_in ACCEPT")}\` on a host`;
  if (guests.length > 0) {
    const refusal =
      `${enabling} would also filter other guests, whose own firewall is enabled but has no effect yet: ${guests.join(", ")}; ` +
      `disable it in their Firewall > Options, or check their rules and ${enable}`;
    return { changes: [], refusal };
  }
  if (others.length > 0) {
    const refusal = `${enabling} would also enforce the existing rules of ${others.join(", ")}, which can refuse traffic; disable these rules, or check them and ${enable}`;
    return { changes: [], refusal };
  }
  const warnings =
    unknown.length > 0 ? [`${enabling} can also enforce rules of ${unknown.join(", ")}, which cannot be read`] : [];
  return { ...plan, warnings: [...(plan.warnings ?? []), ...warnings] };
}

function firewallSettings(config: SharedConfig): Settings {
  const { enabled, inputPolicy, managementRanges } = config.firewall;
  // Proxmox VE allows members of the IP set `management` to access the API, consoles and SSH of every host. Source:
  // pve-firewall.adoc.
  const ranges = [...new Set(managementRanges.flatMap(storedRange))];
  return { isEnabled: enabled, inputPolicy, ranges, rules: hostRules(config), hasZone: config.sdn !== undefined };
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

/** Returns rules that allow VXLAN and BGP between the hosts, and the zone's traffic on the interfaces of exit nodes. */
function hostRules({ proxmox, sdn }: SharedConfig): HostRule[] {
  const hosts = Object.entries(proxmox.hosts).flatMap(([host, { addresses }]) =>
    addresses.map((source) => ({ source, comment: `${ownPrefix}host ${host}` })),
  );
  const exits = (sdn?.exitNodes.length ?? 0) > 0 ? [`xvrf_${sdn?.zone}`, `xvrfp_${sdn?.zone}`] : [];
  return [...hosts, ...exits.map((iface) => ({ iface, comment: `${ownPrefix}exit of the EVPN zone` }))];
}
