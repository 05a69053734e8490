import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { DataCenter } from "./datacenter.ts";
import { readOtherFirewall, respondFirewall } from "./rest-firewall.ts";
import { respondGuestRules } from "./rest-rules.ts";
import { readReload, respondSdn } from "./rest-sdn.ts";

/** Answers requests for the SDN, the firewall of the data center and the rules of guests. Returns undefined for other paths. */
export async function respondNetwork(dataCenter: DataCenter, request: IncomingMessage): Promise<unknown> {
  const { method = "", url = "" } = request;
  const { pathname, searchParams } = new URL(url, "http://lab");
  const path = pathname.replace(/^\/api2\/json/, "");
  const firewall = method === "GET" ? readOtherFirewall(dataCenter, path) : undefined;
  if (firewall !== undefined) return firewall;
  const [, part, rest = ""] = /^\/cluster\/(sdn|firewall)(.*)$/.exec(path) ?? [];
  const [, vmId, pos = ""] = /^\/nodes\/[^/]+\/(?:qemu|lxc)\/(\d+)\/firewall\/rules(?:\/(\d+))?$/.exec(path) ?? [];
  if (!part && !vmId) return readReload(dataCenter, path, Object.fromEntries(searchParams));
  const parameters = Object.fromEntries([...searchParams, ...new URLSearchParams(await text(request))]);
  if (vmId) return respondGuestRules(dataCenter, method, { vmId, pos }, parameters);
  if (part === "firewall") return respondFirewall(dataCenter, method, rest.slice(1), parameters);
  return (await respondSdn(dataCenter, method, rest, parameters)) ?? null;
}
