/** Checks for conflicts between the stacks of a site. Pure functions over all stack files. */

import {
  clusterKey,
  locate,
  type Problem,
  problemIf,
  type SharedConfig,
  stackFileName,
  uniqueByPath,
} from "../../config/index.ts";
import { hasOtherCni } from "../../config/network-plugin.ts";
import type { AddressPlan } from "../../model/facts.ts";
import { contains, overlap, parseRange } from "../../model/ranges.ts";
import { additionalRangeProblems, deviceProblems, sameMachineProblems } from "./device-collisions.ts";
import { hiddenNameServers } from "./dns/server-addresses.ts";
import { nodesWithVms } from "./guards/proxmox/vm-id-conflicts.ts";
import { reservedIdProblems } from "./identifier-collisions.ts";
import { nameProblems } from "./name-collisions.ts";
import { asnRanges } from "./network/bgp.ts";
import { internalRanges, unroutingHint } from "./network/internal-ranges.ts";
import { planningSteps } from "./planning.ts";
import { rangesOf, type Side, type Site, sidesOf } from "./site.ts";
import { addressesIn } from "./used-addresses.ts";
import { vnetCollisions } from "./vnet-collisions.ts";

/**
 * Returns conflicts of a stack with all others and with the hosts. Paths are relative to `orrery:cluster`; if another
 * stack file must change, the problem names that file.
 */
export function collisionProblems(stack: string, site: Site): Problem[] {
  if (site.isCompared) return [];
  const sides = sidesOf(site);
  const own = sides.find((side) => side.stack === stack);
  if (!own) return [];
  const others = sides.filter((side) => side !== own);
  const ofFeatures = (one: Side, two: Side): Problem[] =>
    planningSteps("collisions").flatMap((find) => find(one, two, site.shared));
  return [
    ...others.flatMap((other) => {
      const problems = (one: Side, two: Side) => [
        ...pairProblems(one, two, site),
        ...ofFeatures(one, two),
        ...nameProblems(one, two, site.shared),
        ...deviceProblems(one, two, site),
      ];
      if (stackToChange(own, other, site) === own) return problems(own, other);
      return locate(problems(other, own), stackFileName(other.stack), clusterKey);
    }),
    ...sameMachineProblems(own),
    ...reservedIdProblems(own, own, site),
    ...additionalRangeProblems(own, site),
    ...siteProblems(own, site.shared),
    ...ofFeatures(own, own),
    ...vnetCollisions(own, site.shared),
  ];
}

/**
 * Returns the stack to change when two stacks collide, by the first rule that applies:
 *
 * 1. the stack without VMs, if the other one has VMs;
 * 2. the stack that is not deployed, if the other one is;
 * 3. the stack whose `name` is the name of the other stack;
 * 4. the stack whose file was changed last, if both have the same ID;
 * 5. the stack that is being planned.
 *
 * Users often copy the file of a running cluster and forget to change a value. A change to the original would break the
 * running cluster.
 */
function stackToChange(planned: Side, other: Side, { guests = [], created = {}, deployedStacks = [] }: Site): Side {
  const hasVms = ({ config, plan }: Side) =>
    guests.length > 0 && nodesWithVms(config, plan.clusterName, guests).length > 0;
  if (hasVms(planned) !== hasVms(other)) return hasVms(planned) ? other : planned;
  const isDeployed = ({ stack }: Side) => deployedStacks.includes(stack);
  if (isDeployed(planned) !== isDeployed(other)) return isDeployed(planned) ? other : planned;
  if (planned.config.name === other.stack) return planned;
  if (other.config.name === planned.stack) return other;
  const isNewer = (created[other.stack] ?? 0) > (created[planned.stack] ?? 0);
  return isNewer && planned.config.id === other.config.id ? other : planned;
}

function pairProblems(own: Side, other: Side, site: Site): Problem[] {
  const { plan } = own;
  const { stack } = other;
  const problems = problemIf(plan.clusterName === other.plan.clusterName, {
    path: "name",
    value: plan.clusterName,
    message: `is also the name of stack ${stack}`,
  });
  // A different ID also resolves all other conflicts between the two.
  if (own.config.id === other.config.id) return [takenId(own.config.id, stack, site), ...problems];
  return [
    ...problems,
    ...problemIf(sharesVlan(plan, other.plan), {
      path: "network.vlanId",
      value: plan.vlanId,
      message: `is already used on bridge ${plan.bridge} by stack ${stack}`,
      allowed: "another VLAN ID or another bridge",
    }),
    ...routerProblems(own, other),
    // Ranges that are derived from different IDs never overlap; configured ones can.
    ...(plan.mode === "external" || other.plan.mode === "external" ? rangeProblems(own, other, site) : []),
    ...problemIf(plan.bgp && asnRanges(other.config.id).some(holds(plan.bgp.peerAsn)), {
      path: "network.bgp.peerAsn",
      value: plan.bgp?.peerAsn,
      message: `is an ASN of stack ${stack}`,
      allowed: "the ASN of the hosts or of your router",
    }),
  ];
}

function takenId(id: number, stack: string, { clusters }: Site): Problem {
  const taken = new Set(Object.values(clusters).map((cluster) => cluster.id));
  const after = [...Array(254).keys()].map((offset) => ((id + offset) % 254) + 1);
  const free = after.find((candidate) => !taken.has(candidate));
  return {
    path: "id",
    value: id,
    message: `is also the ID of stack ${stack}`,
    // The hint names no stack, because either can be the deployed one, which must keep its ID.
    hint: `change it in the file of the new cluster${free === undefined ? "" : `, for example to ${free}`}`,
  };
}

function sharesVlan(one: AddressPlan, other: AddressPlan): boolean {
  const owned = one.mode === "vlan" || other.mode === "vlan";
  return owned && one.vlanId !== undefined && one.vlanId === other.vlanId && one.bridge === other.bridge;
}

/** Returns conflicts on a shared router: one VLAN for two interfaces, or two ASNs. */
function routerProblems({ config, plan }: Side, other: Side): Problem[] {
  if (config.network.mode !== "vlan" || other.config.network.mode !== "vlan") return [];
  const { router } = config.network;
  if (router === undefined || router !== other.config.network.router) return [];
  const problems: Problem[] = [];
  if (plan.vlanId === other.plan.vlanId && plan.bridge !== other.plan.bridge) {
    const allowed = "another VLAN ID or another router";
    const message = `is already used on router ${router} by stack ${other.stack}`;
    problems.push({ path: "network.vlanId", value: plan.vlanId, message, allowed });
  }
  if (plan.bgp && other.plan.bgp && plan.bgp.peerAsn !== other.plan.bgp.peerAsn) {
    const allowed = `${other.plan.bgp.peerAsn}, like stack ${other.stack} for the same router`;
    const message = `cannot be the ASN of router ${router}`;
    problems.push({ path: "network.bgp.peerAsn", value: plan.bgp.peerAsn, message, allowed });
  }
  return problems;
}

/**
 * Returns the overlaps between the ranges of two clusters. Two ranges may overlap if neither is routed outside its
 * cluster.
 */
function rangeProblems(own: Side, other: Side, { shared, newStack }: Site): Problem[] {
  const rangesIn = sharesSubnet(own.plan, other.plan) ? (side: Side) => addressesIn(side, shared) : rangesOf;
  const comparedIn = (side: Side) => {
    const internal = internalRanges(side.stack, side.config, shared);
    const ranges = rangesIn(side).map((each) => ({ ...each, isInternal: internal.some((key) => key === each.key) }));
    // Exempt the internal ranges of an existing cluster with another CNI, because it can't change them. Most imported
    // clusters have Talos' default Service range, which covers the derived ranges of the cluster IDs 96 to 111.
    const isExempt = hasOtherCni(side.config) && side.stack !== newStack;
    return isExempt ? ranges.filter(({ isInternal }) => !isInternal) : ranges;
  };
  const hintFor = (...ranges: { key?: string; isInternal: boolean }[]): Pick<Problem, "hint"> => {
    if (!ranges.every(({ key }) => key === "podSubnets" || key === "serviceSubnets")) return {};
    const routing = [own, other].filter((_, index) => !ranges[index]?.isInternal);
    const edits = routing.map(({ stack, config }) => unroutingHint(stack, config, shared));
    return edits.every(Boolean) ? { hint: `or keep them inside each cluster: ${edits.join(", and ")}` } : {};
  };
  const theirs = comparedIn(other);
  const problems = comparedIn(own).flatMap(({ path, key, what, range, isInternal }) =>
    theirs
      .filter((candidate) => overlap(range, candidate.range) && !(isInternal && candidate.isInternal))
      .map((candidate) => ({
        path,
        value: range.cidr,
        message: `${what} overlap ${candidate.what} ${candidate.range.cidr} of stack ${other.stack}`,
        allowed: "ranges that no other stack uses",
        ...hintFor({ key, isInternal }, candidate),
      })),
  );
  return uniqueByPath(problems);
}

/** Returns whether two clusters are on the same existing network, where each only has some of the addresses. */
function sharesSubnet(one: AddressPlan, other: AddressPlan): boolean {
  const network = ({ mode, bridge, vlanId, nodeSubnets }: AddressPlan) =>
    [mode, bridge, vlanId, ...nodeSubnets.map(({ cidr }) => cidr).sort()].join();
  return one.mode === "external" && network(one) === network(other);
}

/** Returns conflicts with the SDN zone and the hosts. */
function siteProblems(own: Side, shared: SharedConfig): Problem[] {
  const { plan } = own;
  const { id } = own.config;
  const ranges = rangesOf(own);
  const problemOf = ({ path, what, range }: (typeof ranges)[number], description: string): Problem => ({
    path,
    value: path === "id" ? id : range.cidr,
    message: `${what} ${range.cidr} contain the ${description}`,
  });
  const containing = (address: string, description: string, withNodes: boolean): Problem[] => {
    const taken = ranges.find(
      ({ what, range }) => contains(range, parseRange(address)) && (withNodes || what !== "nodes"),
    );
    return taken ? [problemOf(taken, description)] : [];
  };
  const hosts = Object.entries(shared.proxmox.hosts);
  const nameServers = own.config.machine.dnsServers ?? shared.dns.servers;
  return [
    ...problemIf(plan.sdn && plan.sdn.vni === shared.sdn?.vrfVni, {
      path: "id",
      value: id,
      message: `its VNI ${plan.sdn?.vni} is the VRF VNI of the SDN zone`,
    }),
    ...problemIf(shared.sdn && asnRanges(id).some(holds(shared.sdn.asn)), {
      path: "id",
      value: id,
      message: `its ASNs include ${shared.sdn?.asn}, the ASN of the SDN zone`,
    }),
    // On an existing network, hosts and nodes can share a subnet, so a host's address may be in the nodes' range.
    ...hosts.flatMap(([host, { addresses }]) =>
      addresses.flatMap((ip) => containing(ip, `address ${ip} of host ${host}`, plan.mode !== "external")),
    ),
    ...hiddenNameServers(ranges, nameServers).map(({ taken, server }) => problemOf(taken, `DNS server ${server}`)),
  ];
}

function holds(asn: number): (range: { first: number; last: number }) => boolean {
  return ({ first, last }) => asn >= first && asn <= last;
}
