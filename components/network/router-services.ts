/** Optional services of a VyOS router for the VLAN of a cluster. Source: docs.vyos.io, 1.4 and 1.5: NAT44, DHCP server. */
import type { RouterConfig } from "../../config/index.ts";
import { nthAddress, parseRange } from "../../facts/ranges.ts";
import type { VyosPlan } from "./router-vyos.ts";

/** Rules are numbered after those that users usually write. */
const firstRule = 900_000;

/** Translates the addresses of a subnet. With `false`, an existing rule is deleted; without a setting, NAT is not managed. */
export function addNat(plan: VyosPlan, nat: RouterConfig["nat"], number: number, cidr: string): void {
  if (nat === undefined) return;
  const rule = `nat source rule ${firstRule + number}`;
  plan.own.push(rule);
  if (nat === false) return;
  plan.set.push(
    `${rule} outbound-interface name '${nat}'`,
    `${rule} source address '${cidr}'`,
    `${rule} translation address 'masquerade'`,
  );
}

/** Leases addresses to machines without a reservation, except those that nodes have. */
export function addLeases(
  plan: VyosPlan,
  { dhcp, version }: Pick<RouterConfig, "dhcp" | "version">,
  { clusterId, cidr, used }: { clusterId: number; cidr: string; used: readonly string[] },
): void {
  const network = `service dhcp-server shared-network-name CLUSTER-${clusterId}`;
  if (!dhcp) return;
  const subnet = `${network} subnet ${cidr}`;
  const range = parseRange(cidr);
  const pool = Array.from({ length: dhcp.last - dhcp.first + 1 }, (_, index) => nthAddress(range, dhcp.first + index));
  plan.set.push(
    `${subnet} range machines start '${pool[0]}'`,
    `${subnet} range machines stop '${pool.at(-1)}'`,
    ...pool.filter((address) => used.includes(address)).map((address) => `${subnet} exclude '${address}'`),
    ...dhcp.nameServers.map((address) => `${subnet} ${version === "1.4" ? "" : "option "}name-server '${address}'`),
  );
}
