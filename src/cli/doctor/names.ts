/** Queries the nodes' DNS servers from this machine. The nodes can get other answers, so all findings are warnings. */

import { offersOf } from "../../addons/plan/offers.ts";
import { orrery } from "../../config/command-name.ts";
import { forwardingOf } from "../../program/plan/dns/forwarding.ts";
import { isPrivateRange, serviceNamesOf } from "../../program/plan/dns/local-names.ts";
import type { Lookup } from "../../program/plan/dns/lookup.ts";
import { nodesUser } from "../../program/plan/dns/lookups.ts";
import { checkedLookups, circularLookups } from "../../program/plan/dns/name-problems.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { type Diagnosis, type Planned, warning } from "./findings.ts";
import type { Probes } from "./probes.ts";
import { inStep } from "./steps.ts";

type Ask = Probes["ask"];

/** Checks the names that exist before the site is deployed, and the forwarding of the zones of PowerDNS. */
export async function checkNames(plan: ClusterPlan, { files }: Planned, ask: Ask): Promise<Diagnosis[]> {
  const later = Object.values(files.clusters).flatMap((config) =>
    Object.values(serviceNamesOf(offersOf(config), config.domain)),
  );
  const lookups = checkedLookups(plan).filter(({ name }) => !later.includes(name));
  const circular = circularLookups(lookups, plan).map(({ name }) => name);
  const fix = `paste the output of \`${orrery(`network ${plan.facts.name} dns`)}\` into the router, or correct dns.servers in Pulumi.shared.yaml`;
  const lookUp = async ({ name, user }: Lookup, server: string): Promise<Diagnosis[]> => {
    // Public servers have the public names that every node needs.
    if (user === nodesUser && !isPrivateRange(server)) return [];
    const reply = await ask(server, name, "A");
    if (reply === "found") return [];
    if (reply === "silent") {
      // This machine may have no route in the other address family.
      return server.includes(":") ? [] : [inStep("router", warning(`the DNS server ${server} does not answer`, fix))];
    }
    const hint = circular.includes(name)
      ? "PowerDNS cannot start without this name: forward only a zone that does not contain it"
      : "add the record there, or use an IP address in the stack file";
    return [inStep("router", warning(`the DNS server ${server} cannot resolve ${name} for ${user}`, hint))];
  };
  const distinct = new Map(lookups.toReversed().map((lookup) => [`${lookup.name} ${lookup.servers}`, lookup]));
  const asked = [...distinct.values()].flatMap((lookup) => lookup.servers.map((server) => lookUp(lookup, server)));
  return [...(await Promise.all(asked)).flat(), ...(await checkForwarding(plan, ask, fix))];
}

/** Works before PowerDNS runs: a server that forwards the zone fails, and any other server reports that it does not exist. */
async function checkForwarding(plan: ClusterPlan, ask: Ask, fix: string): Promise<Diagnosis[]> {
  const { zones, address, servers } = forwardingOf(plan);
  const findings: Diagnosis[] = [];
  for (const zone of address ? zones : []) {
    const replies = await Promise.all(servers.map((server) => ask(server, zone, "SOA")));
    for (const server of servers.filter((_, index) => replies[index] === "unknown")) {
      const message = `the DNS server ${server} does not forward ${zone} to PowerDNS at ${address}`;
      findings.push(inStep("router", warning(message, fix)));
    }
    const isForwarded = replies.includes("found") || replies.includes("failed");
    if (isForwarded && (await ask(undefined, zone, "SOA")) === "unknown") {
      const hint = `use ${servers[0] ?? address} as its DNS server for this zone`;
      findings.push(inStep("machine", warning(`this machine cannot resolve the names in ${zone}`, hint)));
    }
  }
  return findings;
}
