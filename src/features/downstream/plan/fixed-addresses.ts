/** Rejects changes of the network that running downstream clusters would not survive. Pure functions. */
import { type DownstreamConfig, type Problem, uniqueByPath } from "../../../config/index.ts";
import type { DeployedDownstream } from "../../../model/facts.ts";
import { contains, overlap, parseRange } from "../../../model/ranges.ts";
import { type Claim, isRouted } from "./network/downstream-claims.ts";

type Running = ReadonlyMap<string, DeployedDownstream>;

/** Returns whether a new node range contains the deployed one. Any address of the deployed range can be in use. */
export function keepsNodes({ nodes }: DeployedDownstream, next: string | undefined): boolean {
  return !nodes || !next || contains(parseRange(next), parseRange(nodes));
}

/** Rejects other addresses for running clusters, and those of a cluster that is only deleted at the end of the run. */
export function addressProblems(
  { clusters }: DownstreamConfig,
  claims: readonly Claim[],
  running: Running = new Map(),
): Problem[] {
  const leaving = [...running].filter(([name]) => !(name in clusters));
  const problems = Object.entries(clusters).flatMap(([name, { id }]) =>
    claims
      .filter((claim) => claim.id === id)
      .flatMap((claim): Problem[] => {
        const before = running.get(name);
        const changed = before ? changeProblems(name, claim, before) : [];
        const [owner] =
          leaving.find(([, { vip, nodes }]) =>
            [vip, nodes].some((each) => each && overlap(claim.range, parseRange(each))),
          ) ?? [];
        if (owner === undefined || !isRouted(claim)) return changed;
        const [taken, other] =
          claim.source === "ID" ? ["the addresses of this ID", "another ID"] : ["these addresses", "others"];
        const message = `${owner} still has ${taken}, because new clusters are created before removed ones are deleted`;
        return [
          ...changed,
          { ...claim.at, message, hint: `use ${other}, or run up without ${before ? "this change" : name} first` },
        ];
      }),
  );
  return uniqueByPath(problems);
}

function changeProblems(
  name: string,
  { key, range, source, at: { path, value } }: Claim,
  before: DeployedDownstream,
): Problem[] {
  if (key === "loadBalancerRanges") return [];
  if (key === "nodeRange") {
    const message = `leaves out addresses that the nodes of ${name} can have`;
    return keepsNodes(before, range.cidr)
      ? []
      : [{ path, value, message, allowed: `a nodeRange that contains ${before.nodes}` }];
  }
  const old = { vip: before.vip, podSubnets: before.pods, serviceSubnets: before.services }[key];
  if (!old || parseRange(old).cidr === range.cidr) return [];
  const origin = source === "ID" ? ", and they follow from this ID and downstream.network" : "";
  const message = `${name} would lose its API, because the addresses of a running cluster cannot change${origin}`;
  const allowed =
    key !== "serviceSubnets" && source === "ID"
      ? `the previous values, with ${before.vip} for the API and ${before.pods} for pods`
      : `${key} ${old}`;
  return [
    {
      path,
      value,
      message,
      allowed,
      hint: "to use other addresses, add another cluster, move the workloads, then remove this one",
    },
  ];
}

/** Settings that would separate machines from each other or from their gateway. */
export function linkProblems(
  { clusters, network, harvester }: DownstreamConfig,
  running: Running = new Map(),
): Problem[] {
  // Machines are replaced one at a time, and the first one would wait for the others.
  const apart = "its new machines could not reach the others";
  const unreachable = "its machines keep their gateway and would lose their connections";
  const links = [
    { path: "network.vlanId", key: "vlanId", value: network.vlanId, other: "VLAN", reason: apart },
    { path: "harvester.network", key: "vmNetwork", value: harvester?.network, other: "network", reason: apart },
    { path: "network.gateway", key: "gateway", value: network.gateway, other: "gateway", reason: unreachable },
  ] as const;
  return links.flatMap(({ path, key, value, other, reason }): Problem[] => {
    const [kept] = [...running].filter(([name, { [key]: before = value }]) => name in clusters && before !== value);
    if (!kept) return [];
    const [name, { [key]: before }] = kept;
    const message = `cannot change while ${name} exists, because ${reason}`;
    const hint = `to use another ${other}, remove the downstream clusters first`;
    return [{ path: `downstream.${path}`, value, message, allowed: String(before), hint }];
  });
}
