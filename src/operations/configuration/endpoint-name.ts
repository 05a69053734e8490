import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { observe } from "../../model/observation.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { endpointHostIn, vipsIn } from "../health/vip.ts";

/**
 * Rejects a change of a control plane node's address or VIP while the API endpoint's DNS name resolves to the old
 * address and not to the new one. A test request would not reveal this, because the name works until the last control
 * plane node has changed.
 * @throws Error if the DNS server does not answer
 */
export async function endpointNameProblem(
  { role, address, nextAddress }: GateNode,
  running: string,
  next: string,
  resolve = addressesOf,
): Promise<string | undefined> {
  const host = endpointHostIn(next);
  if (role === "worker" || !host || isIP(host)) return undefined;
  const [before, after] = [vipsIn(running), vipsIn(next)];
  const added = after.find((vip) => !before.includes(vip));
  const changes = before.filter((vip) => !after.includes(vip)).map((from) => ({ from, to: added }));
  if (nextAddress) changes.push({ from: address, to: nextAddress });
  if (changes.length === 0) return undefined;
  const resolved = await observe(() => resolve(host));
  if (!resolved.isKnown) {
    throw new Error(
      `cannot check whether the endpoint ${host} leads to an address that would no longer answer: ${resolved.reason}; check the DNS server of this machine`,
    );
  }
  const known = resolved.value;
  const lost = changes.find(({ from, to = "" }) => known.includes(from) && !known.includes(to));
  if (!lost) return undefined;
  const step = lost.to ? `add ${lost.to} to its DNS record` : "point its DNS record to the control plane nodes";
  return `the endpoint ${host} resolves to ${lost.from}, which would no longer answer; first ${step}, and wait until cached answers have expired`;
}

/** Resolves a host name. Returns no addresses in the lab, Orrery's simulated environment, which has no DNS. */
async function addressesOf(host: string): Promise<string[]> {
  if ("ORRERY_LAB" in process.env) return [];
  const found = await lookup(host, { all: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOTFOUND") return [];
    throw error;
  });
  return found.map(({ address }) => address);
}
