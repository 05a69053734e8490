import { contains, parseRange } from "../../model/ranges.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { acceptKeyOf, advertisementLinkOf } from "../../talos/config/network/router-advertisements.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { type AddressStatus, parseResources, type RouteStatus, type TalosType } from "../clients/talos-resources.ts";
import type { Talosctl } from "../clients/talosctl.ts";

/**
 * Rejects disabling IPv6 router advertisements on a link that gets a prefix or a route only from them, unless the
 * user's `sysctls` ask for that. The node would lose the address or route when it expires, long after its health
 * checks.
 */
export async function advertisementProblem(
  node: GateNode,
  running: string,
  next: string,
  talosctl: Pick<Talosctl, "call">,
): Promise<string | undefined> {
  const known = [...disabledLinks(running), ...(node.sysctlNames ?? []).map(advertisementLinkOf), "all", "default"];
  const links = disabledLinks(next).filter((link) => !known.includes(link));
  if (links.length === 0) return undefined;
  const read = async <Type extends TalosType>(type: Type) => {
    const { stdout } = await talosctl.call(node, ["get", type, "-o", "json"], { timeoutSeconds: 20 });
    return parseResources<Type>(stdout).map(({ spec }) => spec);
  };
  const [addresses, routes] = await Promise.all([read("addresses"), read("routes")]);
  for (const link of links) {
    const lost = [...lostAddresses(link, addresses), ...lostRoutes(link, routes)];
    if (lost.length === 0) continue;
    return (
      `it would lose ${lost.join(" and ")}, because ${link} would no longer accept router advertisements; ` +
      `set \`${acceptKeyOf(link)}\` in \`nodes.sysctls\` to "2" to keep accepting them, or to "0" to disable them`
    );
  }
  return undefined;
}

function disabledLinks(configuration: string): string[] {
  return Object.entries(settingAt(mainDocumentOf(configuration), "machine.sysctls") ?? {}).flatMap(([key, value]) =>
    key.endsWith("accept_ra") && String(value) === "0" ? (advertisementLinkOf(key) ?? []) : [],
  );
}

/** Returns the link's autoconfigured (SLAAC) addresses in whose prefix the link has no other address. */
function lostAddresses(link: string, addresses: readonly AddressStatus[]): string[] {
  const isAutomatic = ({ flags = "" }: AddressStatus) => /mngmtmpaddr|temporary/.test(flags);
  const own = addresses.filter(({ linkName }) => linkName === link);
  const others = own.filter((each) => !isAutomatic(each)).map(({ address }) => address.replace(/\/\d+$/, ""));
  return own
    .filter(isAutomatic)
    .filter(({ address }) => !others.some((other) => contains(parseRange(address), parseRange(other))))
    .map(({ address }) => `the address ${address}`);
}

/** Returns the advertised routes to whose destination the node has no other route. */
function lostRoutes(link: string, routes: readonly RouteStatus[]): string[] {
  const others = routes.filter(({ protocol }) => protocol !== "ra");
  return routes
    .filter(({ protocol, outLinkName, gateway }) => protocol === "ra" && outLinkName === link && gateway)
    .filter(({ dst, family }) => !others.some((other) => other.dst === dst && other.family === family))
    .map(({ dst }) => (dst ? `the route to ${dst}` : "its default route"));
}
