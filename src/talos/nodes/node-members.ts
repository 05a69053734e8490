/**
 * Determines the nodes of a cluster: name, role, pool and suffix of each, from the pools and bare-metal machines in the
 * stack file. The suffix is a node's number in its cluster, from which its default name and addresses are derived.
 */
import type { ClusterConfig, MetalNode } from "../../config/index.ts";
import { type Problem, problemIf, uniqueByPath } from "../../config/problems.ts";
import { addressInRange, canHoldNumber } from "../../model/addressing.ts";
import type { Deployed, NodePlan } from "../../model/facts.ts";
import { shortName } from "../../model/node-names.ts";
import { quorumProblems } from "./control-plane-count.ts";
import { etcdNameProblems, withKubernetesName } from "./node-names.ts";

export interface Member extends Pick<NodePlan, "name" | "hostName" | "derivedName" | "role" | "suffix"> {
  /** Name of the pool; `cp` for virtual control planes, `metal` for bare-metal workers. */
  pool: string;
  /** Path of the setting that defines the node: `workers.gpu.suffixes[1]`. */
  path: string;
  metal?: MetalNode;
}

export const controlPlaneRange = { first: 11, last: 20 } as const;
export const workerRange = { first: 21, last: 253 } as const;

const reservedPools = new Set(["cp", "metal"]);

/** Returns all nodes, control planes first, each role sorted by suffix, with the problems of their numbers. */
export function planMembers(
  config: ClusterConfig,
  clusterName: string,
  deployed?: Deployed["nodes"],
): { members: Member[]; problems: Problem[] } {
  const problems: Problem[] = [];
  const members = [
    ...controlPlaneMembers(config, clusterName, problems),
    ...Object.keys(config.workers).flatMap((pool) => poolMembers(config, clusterName, pool, problems)),
    ...config.metal.map((metal, index) => metalMember(metal, clusterName, `metal[${index}]`)),
  ]
    .map((member) => withKubernetesName(withOwnName(member, config), config, deployed))
    .sort((a, b) => a.suffix - b.suffix || a.name.localeCompare(b.name));
  problems.push(
    ...rangeProblems(members, config),
    ...duplicateProblems(members.filter(inRange)),
    ...quorumProblems(members, config),
  );
  problems.push(...lengthProblems(members), ...etcdNameProblems(members, deployed));
  return { members, problems };
}

function withOwnName(member: Member, { overrides }: ClusterConfig): Member {
  const name = member.metal ? undefined : overrides[member.name]?.name;
  return name === undefined || name === member.name ? member : { ...member, name, derivedName: member.name };
}

function lengthProblems(members: Member[]): Problem[] {
  // Kubernetes puts the name into the label kubernetes.io/hostname.
  const long = members.filter(({ name }) => name.length > 63);
  return uniqueByPath(
    long.map(({ name, path, derivedName }) => ({
      path: derivedName ? `overrides.${derivedName}.name` : path.replace(/\.suffix$/, ".name"),
      value: name,
      message: "is too long for a node",
      allowed: `at most 63 characters, with ${name === shortName(name) ? "the names of the cluster and the pool" : "the domain"}`,
    })),
  );
}

function controlPlaneMembers(config: ClusterConfig, clusterName: string, problems: Problem[]): Member[] {
  const { count, suffixes } = config.controlPlanes;
  problems.push(...countProblems("controlPlanes", count, suffixes));
  return numbered(count ?? 3, suffixes, controlPlaneRange.first).map(({ suffix, from }) => ({
    name: nodeName(clusterName, "cp", suffix, controlPlaneRange.first),
    role: "controlplane",
    pool: "cp",
    suffix,
    path: `controlPlanes.${from}`,
  }));
}

function poolMembers(config: ClusterConfig, clusterName: string, pool: string, problems: Problem[]): Member[] {
  const settings = config.workers[pool];
  if (!settings) return [];
  const path = `workers.${pool}`;
  if (reservedPools.has(pool)) {
    problems.push({ path, value: pool, message: `a worker pool cannot be called "${pool}"`, allowed: "another name" });
  }
  problems.push(...countProblems(path, settings.count, settings.suffixes));
  const first = settings.firstSuffix ?? firstSuffixOf(pool, settings.suffixes);
  if (first === undefined) {
    problems.push({
      path,
      message: `the pool "${pool}" does not set the suffixes of its nodes`,
      allowed: `firstSuffix, from ${workerRange.first} to ${workerRange.last}`,
      hint: `only the pool "wk" has a default: ${workerRange.first}`,
    });
    return [];
  }
  const tens = new Set(settings.suffixes?.map(tenOf));
  if (settings.firstSuffix === undefined && pool !== "wk" && tens.size > 1) {
    problems.push({
      path: `${path}.suffixes`,
      value: settings.suffixes,
      message: `the suffixes of the pool "${pool}" are in different ranges of ten, so node names would depend on the existing nodes`,
      allowed: "firstSuffix in addition to suffixes",
    });
  }
  const count = settings.count ?? (pool === "wk" ? 3 : 1);
  return numbered(count, settings.suffixes, first).map(({ suffix, from }) => {
    if (suffix < first && suffix >= workerRange.first) {
      problems.push({
        path: `${path}.${from}`,
        value: suffix,
        message: `suffix ${suffix} is below the first suffix of the pool "${pool}"`,
        allowed: `${first} to ${workerRange.last}`,
      });
    }
    return { name: nodeName(clusterName, pool, suffix, first), role: "worker", pool, suffix, path: `${path}.${from}` };
  });
}

function metalMember(metal: MetalNode, clusterName: string, path: string): Member {
  const controlPlane = metal.role === "controlplane";
  const { first } = rangeOf(metal.role);
  return {
    name: metal.name ?? nodeName(clusterName, controlPlane ? "cp" : "wk", metal.suffix, first),
    role: metal.role,
    pool: controlPlane ? "cp" : "metal",
    suffix: metal.suffix,
    path: `${path}.suffix`,
    metal,
  };
}

export function nodeName(clusterName: string, pool: string, suffix: number, first: number): string {
  return `${clusterName}${pool}${String(suffix - first + 1).padStart(2, "0")}`;
}

/**
 * Returns the default first suffix of a pool: 21 for `wk`, and otherwise the start of the range of ten that has its
 * suffixes (31, 41 and so on). It must not depend on which nodes exist, because their names would change.
 */
function firstSuffixOf(pool: string, suffixes: number[] | undefined): number | undefined {
  if (pool === "wk") return workerRange.first;
  return suffixes && suffixes.length > 0 ? tenOf(Math.min(...suffixes)) : undefined;
}

function tenOf(suffix: number): number {
  return Math.floor((suffix - 1) / 10) * 10 + 1;
}

function numbered(count: number, suffixes: number[] | undefined, first: number): { suffix: number; from: string }[] {
  if (suffixes) return suffixes.map((suffix, index) => ({ suffix, from: `suffixes[${index}]` }));
  return Array.from({ length: count }, (_, index) => ({ suffix: first + index, from: "count" }));
}

function countProblems(path: string, count: number | undefined, suffixes: number[] | undefined): Problem[] {
  return problemIf(count !== undefined && suffixes && suffixes.length !== count, {
    path: `${path}.count`,
    value: count,
    message: `count is ${count}, but ${suffixes?.length} suffixes are given`,
    allowed: "count or suffixes, not both",
  });
}

/** Returns whether a node's suffix is in the range of its role, so that addresses can be derived from it. */
export function inRange({ role, suffix }: Pick<Member, "role" | "suffix">): boolean {
  const { first, last } = rangeOf(role);
  return suffix >= first && suffix <= last;
}

export function rangeOf(role: Member["role"]) {
  return role === "controlplane" ? controlPlaneRange : workerRange;
}

function rangeProblems(members: Member[], config: ClusterConfig): Problem[] {
  const taken = new Set(members.map(({ suffix }) => suffix));
  const problems = members
    .filter((member) => !inRange(member))
    .map((member): Problem => {
      const { first, last } = rangeOf(member.role);
      const free = Array.from({ length: last - first + 1 }, (_, index) => first + index).find(
        (each) => !taken.has(each),
      );
      if (free !== undefined) taken.add(free);
      const hint = free === undefined ? undefined : addressHint(member, free, config);
      return {
        path: member.path,
        value: member.suffix,
        message: `suffix ${member.suffix} is outside the range of ${member.role === "controlplane" ? "control plane nodes" : "workers"}`,
        allowed: `${first} to ${last}`,
        ...(hint && { hint }),
      };
    });
  // A count that is too large is reported once, not for every node.
  return uniqueByPath(problems);
}

/**
 * Returns a hint for a suffix outside its range. On an existing network, users often pick the last number of a
 * machine's address, so the hint names a free suffix and shows how to keep the address.
 */
function addressHint({ suffix, path, metal }: Member, free: number, { network }: ClusterConfig): string | undefined {
  if (network.mode !== "external" || path.endsWith(".count") || suffix < 1) return undefined;
  const start = `a suffix doesn't have to match the address: use ${free}`;
  if (metal?.addresses) return start;
  const addresses = network.nodeSubnets
    .filter((cidr) => canHoldNumber(cidr, suffix))
    .map((cidr) => JSON.stringify(addressInRange(cidr, suffix)));
  if (addresses.length === 0) return undefined;
  return `${start}, and set \`addresses: [${addresses.join(", ")}]\` for the node${metal ? "" : " in overrides"}`;
}

function duplicateProblems(members: Member[]): Problem[] {
  return members.flatMap((member, index): Problem | [] => {
    const { name, suffix, path } = member;
    const earlier = members.slice(0, index);
    const same = earlier.find((member) => member.suffix === suffix);
    if (same) {
      const message = `suffix ${suffix} is used twice: ${same.path} also contains it`;
      return { path, value: suffix, message, allowed: "each suffix once; pools must not overlap" };
    }
    const other = earlier.find((member) => member.name === name);
    if (!other) return [];
    const [named, rest] = other.derivedName && !member.derivedName ? [other, member] : [member, other];
    const pathOfName = (each: Member) => (each.derivedName ? `overrides.${each.derivedName}.name` : each.path);
    const message = `two nodes are called ${name}: the other one is at ${pathOfName(rest)}`;
    return { path: pathOfName(named), value: name, message, allowed: "each name once" };
  });
}
