/**
 * Checks the subnets of the additional VNets in `sdn.vnets`. The SDN zone routes them together with those of the
 * clusters, so they must not overlap. Pure functions.
 */
import { locate, type Problem, problemIf, type SharedConfig, sharedKey, stackFileName } from "../../config/index.ts";
import { contains, overlap, parseRange, type Range } from "../../model/ranges.ts";
import { sharedStack } from "../names.ts";
import { rangesOf, type Side, type Site, sidesOf } from "./site.ts";

interface Taken {
  range: Range;
  /** Its user, for messages: `pods 10.101.128.0/17 of stack sol`. */
  by: string;
}

/** Returns all problems of the VNets, so that `shared` creates none that takes the addresses of a running cluster. */
export function vnetRangeProblems(site: Site): Problem[] {
  const subnets = subnetsOf(site.shared);
  if (subnets.length === 0) return [];
  const hosts = Object.entries(site.shared.proxmox.hosts).flatMap(([host, { addresses }]) =>
    addresses.map((address) => ({ range: parseRange(address), by: `the address ${address} of host ${host}` })),
  );
  const own = subnets.flatMap((subnet, index) => [
    ...problemIf(!contains(subnet.range, parseRange(subnet.gateway)), {
      path: `${subnet.path}.gateway`,
      value: subnet.gateway,
      message: "is outside its subnet",
      allowed: `an address in ${subnet.range.cidr}`,
    }),
    ...overlapProblems(subnet, [...subnets.slice(0, index), ...hosts]),
  ]);
  return [...inSharedFile(own), ...sidesOf(site).flatMap((side) => vnetCollisions(side, site.shared))];
}

/** Returns the subnets that overlap ranges of a cluster or of its downstream clusters. */
export function vnetCollisions(side: Side, shared: SharedConfig): Problem[] {
  const { stack, config } = side;
  const { nodeSubnet, loadBalancerRange } = config.downstream?.network ?? {};
  const downstream = [nodeSubnet, loadBalancerRange].flatMap((cidr) =>
    cidr === undefined ? [] : { what: "downstream clusters", range: parseRange(cidr) },
  );
  const taken = () =>
    [...rangesOf(side), ...downstream].map(({ what, range }) => ({
      range,
      by: `${what} ${range.cidr} of stack ${stack}`,
    }));
  return inSharedFile(subnetsOf(shared).flatMap((subnet) => overlapProblems(subnet, taken())));
}

function subnetsOf({ sdn }: SharedConfig) {
  return Object.entries(sdn?.vnets ?? {}).flatMap(([name, { subnets }]) =>
    subnets.map(({ cidr, gateway }, index) => ({
      path: `sdn.vnets.${name}.subnets[${index}]`,
      range: parseRange(cidr),
      gateway,
      by: `${cidr} of VNet ${name}`,
    })),
  );
}

function overlapProblems({ path, range }: { path: string; range: Range }, taken: readonly Taken[]): Problem[] {
  const found = taken.find((other) => overlap(range, other.range));
  return problemIf(found, {
    path: `${path}.cidr`,
    value: range.cidr,
    message: `overlaps ${found?.by}`,
    allowed: "a range that nothing else uses",
  });
}

function inSharedFile(problems: readonly Problem[]): Problem[] {
  return locate(problems, stackFileName(sharedStack), sharedKey);
}
