/**
 * Prevents pods from getting a DHCP server's domain as a search domain. From 1.14 on, Talos adds it to the search
 * domains, unless their list is set. An empty list only survives in a ResolverConfig, because Talos omits it when it
 * writes the main document.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/network (resolver_merge.go,
 * operator/internal/dhcpparse/dhcp4.go), pkg/machinery/config/types/network/resolver.go.
 */
import type { NodePlan } from "../../../model/facts.ts";
import { documentOf } from "../forms/paths.ts";
import { hasDocuments } from "../forms/versions.ts";
import { listAt, type PlacedPatch, type Plain, stackPatches } from "../patches/stack-patches.ts";
import type { PatchContext } from "../types.ts";

/** @param patches after they are merged, which turns a ResolverConfig into the older keys */
export function withoutDhcpDomain(
  patches: readonly PlacedPatch[],
  { facts }: PatchContext,
  node: NodePlan,
): readonly PlacedPatch[] {
  const contents = patches.map(({ content }) => content);
  if (!getsDhcpDomain(facts, node, contents)) return patches;
  return [...patches, { content: { ...documentOf("ResolverConfig"), searchDomains: { domains: [] } } }];
}

/** Returns whether `withoutDhcpDomain` changes a node, as far as the stack file shows. */
export function dropsDhcpDomain({ facts, config }: Pick<PatchContext, "facts" | "config">): boolean {
  const patchesOf = (node: NodePlan) => stackPatches(config, node).map(({ content }) => content);
  return (
    !config.machine.searchDomains?.length && facts.nodes.some((node) => getsDhcpDomain(facts, node, patchesOf(node)))
  );
}

function getsDhcpDomain({ release }: PatchContext["facts"], node: NodePlan, patches: readonly Plain[]): boolean {
  const hasDomains = patches.some((content) => listAt(content, "machine.network.searchDomains").length > 0);
  return !node.isKept && hasDocuments(release.talos) && !hasDomains && canUseDhcp(node, patches);
}

/**
 * Returns whether a node may use DHCP. Bare metal always counts, because Talos uses DHCP on each link that is not
 * configured, and Orrery only knows all links of VMs.
 */
function canUseDhcp({ metal, settings }: NodePlan, patches: readonly Plain[]): boolean {
  const links = patches
    .flatMap((patch) => listAt(patch, "machine.network.interfaces"))
    .flatMap((link) => [link, ...listAt(link, "vlans")]);
  return (
    Boolean(metal || settings.ownLinks) ||
    links.some(({ dhcp }) => dhcp === true) ||
    patches.some(({ kind }) => kind === "DHCPv4Config")
  );
}
