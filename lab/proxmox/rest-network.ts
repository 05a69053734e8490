import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { DataCenter } from "./datacenter.ts";
import { readOtherFirewall, respondFirewall } from "./rest-firewall.ts";
import { readReload, respondSdn } from "./rest-sdn.ts";

/** Answers requests for the SDN and the firewall of the data center. Returns undefined for other paths. */
export async function respondNetwork(dataCenter: DataCenter, request: IncomingMessage): Promise<unknown> {
  const { method = "", url = "" } = request;
  const { pathname, searchParams } = new URL(url, "http://lab");
  const path = pathname.replace(/^\/api2\/json/, "");
  const firewall = method === "GET" ? readOtherFirewall(dataCenter, path) : undefined;
  if (firewall !== undefined) return firewall;
  const [, part, rest = ""] = /^\/cluster\/(sdn|firewall)(.*)$/.exec(path) ?? [];
  if (!part) return readReload(dataCenter, path, Object.fromEntries(searchParams));
  const parameters = Object.fromEntries([...searchParams, ...new URLSearchParams(await text(request))]);
  if (part === "firewall") return respondFirewall(dataCenter, method, rest.slice(1), parameters);
  return (await respondSdn(dataCenter, method, rest, parameters)) ?? null;
}
