/** VNets of the shared zone that belong to no cluster. */
import { z } from "zod";
import { type Problem, problemIf } from "./problems.ts";
import { cidr, ipAddress } from "./values.ts";

/** Whether exit nodes translate source addresses: of all families, of none, or of one. */
export const snat = z.union([z.boolean(), z.enum(["ipv4", "ipv6"])], { error: "true, false, ipv4 or ipv6" });

const vnet = z.strictObject({
  /** VNI. Clusters use 10000 plus their ID. */
  vni: z.number().int().min(1).max(16_777_215),
  /** Subnets of the VNet. */
  subnets: z.array(
    z.strictObject({
      /** Range of the subnet. */
      cidr: cidr,
      /** Address that the hosts have in it. */
      gateway: ipAddress,
    }),
  ),
  /** Exit nodes apply SNAT to traffic that leaves the zone; `ipv4` or `ipv6` for one family. @default true */
  snat: snat.default(true),
});

export const vnets = z.record(
  z.string().regex(/^(?!vnet\d+$)[a-z][a-z0-9]{1,7}$/, "2 to 8 lower-case letters and digits, other than vnet<number>"),
  vnet,
);

/** Returns VNIs that are taken; paths are relative to `orrery:shared`. */
export function vnetProblems(
  sdn: { vrfVni: number; vnets?: z.output<typeof vnets> | undefined } | undefined,
): Problem[] {
  const all = Object.entries(sdn?.vnets ?? {});
  return all.flatMap(([name, { vni }], index) => {
    const [earlier] = all.slice(0, index).find(([, other]) => other.vni === vni) ?? [];
    const isTaken = earlier !== undefined || vni === sdn?.vrfVni || (vni > 10_000 && vni < 10_255);
    return problemIf(isTaken, {
      path: `sdn.vnets.${name}.vni`,
      value: vni,
      message: `is taken by ${earlier ?? "the zone or its clusters"}`,
      allowed: "a VNI other than sdn.vrfVni, 10001 to 10254, and those of other VNets",
    });
  });
}
