/**
 * Keeps addresses and routes from IPv6 router advertisements away from a node. Talos enables advertisements early in each
 * boot, and the parameters for `all` and `default` do not change a link that exists.
 * Source: github.com/siderolabs/talos, v1.14.1: kernel_param_defaults.go and kernel_param_spec.go in
 * internal/app/machined/pkg/controllers/runtime.
 */
import type { NodePlan } from "../../../model/facts.ts";
import { contains, familyOf, parseRange } from "../../../model/ranges.ts";
import type { MachineDescription } from "../../infrastructure.ts";
import { put, take } from "../forms/paths.ts";
import { isDeletion, listAt, type PlacedPatch, type Plain, settingAt, stackPatches } from "../patches/stack-patches.ts";
import type { MachinePatch, PatchContext } from "../types.ts";
import { etcdFilter, kubeletFilter } from "./address-filters.ts";

/** Lowest interface identifier that Linux derives from a MAC address: `::ff:fe00:0`. */
const lowestAutomatic = 0xff_fe00_0000n;

/**
 * Disables advertisements on the links that Orrery configures, unless the stack file sets how a link treats them.
 * Parameters need the name of a link. If the link does not exist, Talos sets all others, logs an error and retries.
 */
export function advertisementsPatch(
  { config }: PatchContext,
  node: NodePlan,
  { linkNames }: MachineDescription,
): MachinePatch | undefined {
  // With `ownLinks`, the user's links can get their addresses and their default route from advertisements.
  if (node.settings.ownLinks || !ipv6AddressOf(node)) return undefined;
  const patches = stackPatches(config, node).map(({ content }) => content);
  // Advertisements stay enabled for Talos' built-in BGP, which finds its peers through them.
  if (patches.some(({ kind }) => kind === "BGPInstanceConfig")) return undefined;
  const aliases = patches.flatMap(({ kind, name }) => (kind === "LinkAliasConfig" ? [name] : []));
  const sysctlsOf = (patch: Plain) => settingAt(patch, patch.kind === "SysctlConfig" ? "params" : "machine.sysctls");
  const written = [node.settings.sysctls, ...patches.map(sysctlsOf)]
    .flatMap((sysctls) => Object.entries(sysctls ?? {}))
    .flatMap(([key, value]) => {
      const link = advertisementLinkOf(key);
      return link === undefined ? [] : { link, key, value };
    });
  const isCommon = (link: string) => link === "all" || link === "default";
  if (written.some(({ link, value }) => isCommon(link) && String(value) !== "0")) return undefined;
  const isWritten = (name: string) => written.some(({ link, value }) => link === name && !isDeletion(value));
  const links = linkNames.filter((name) => !isWritten(name) && !aliases.includes(name.split(".")[0]));
  if (links.length === 0) return undefined;
  return { machine: { sysctls: Object.fromEntries(links.map((name) => [acceptKeyOf(name), "0"])) } };
}

/** Returns the parameter of a link. The dot in the name of a VLAN becomes a slash. */
export function acceptKeyOf(link: string): string {
  return `net.ipv6.conf.${link.replaceAll(".", "/")}.accept_ra`;
}

/** Returns the link of a parameter for advertisements, in both notations of sysctl.d(5); undefined for other parameters. */
export function advertisementLinkOf(key: string): string | undefined {
  const [, dotted] = key.match(/^net\.ipv6\.conf\.([^.]+)\.(accept_ra\w*|autoconf)$/) ?? [];
  return dotted?.replaceAll("/", ".") ?? key.match(/^net\/ipv6\/conf\/([^/]+)\/(accept_ra\w*|autoconf)$/)?.[1];
}

/**
 * Narrows the IPv6 ranges of etcd and the kubelet to the node's address. A link can get an automatic address before Talos has
 * read its configuration, and keeps it until it expires. etcd advertises all addresses in its ranges, and the kubelet uses
 * the lowest one.
 * Source: github.com/siderolabs/talos, v1.14.1: etcd/spec.go and k8s/nodeip.go in internal/app/machined/pkg/controllers.
 * @param patches after they are merged
 */
export function withoutAutomaticAddresses(patches: readonly PlacedPatch[], node: NodePlan): readonly PlacedPatch[] {
  const address = ipv6AddressOf(node);
  if (!address) return patches;
  const own = parseRange(address);
  const isWider = (filter: string, entry: string) =>
    !entry.startsWith("!") &&
    contains(parseRange(entry), own) &&
    (filter === etcdFilter || own.first - parseRange(entry).first >= lowestAutomatic);
  const narrowed = (patch: PlacedPatch, filter: string): PlacedPatch => {
    const entries = patch.path === undefined ? listAt<string>(patch.content, filter) : [];
    if (!entries.some((entry) => isWider(filter, entry))) return patch;
    const content = structuredClone(patch.content);
    take(content, filter);
    put(content, filter, [...new Set(entries.map((entry) => (isWider(filter, entry) ? `${address}/128` : entry)))]);
    return { content };
  };
  return patches.map((patch) => [etcdFilter, kubeletFilter].reduce(narrowed, patch));
}

function ipv6AddressOf({ addresses }: NodePlan): string | undefined {
  return addresses.find((address) => familyOf(address) === "ipv6");
}
