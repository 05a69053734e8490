import { BlockList, isIP, setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { loopback } from "./loopback.js";

let used = false;

/** Time to connect to each address of a server that has several. The default of 250 ms is less than a slow round trip. */
const attemptMs = 2000;

/** Requested hosts that `NO_PROXY` covers. Node.js gets them by name, because it knows no ranges. */
const directHosts = new Set(["[::1]"]);

/**
 * Uses the proxy settings from the environment and the system's certificate authorities for all requests, as Helm and
 * Pulumi's providers do.
 * @param url of the next request. Plain HTTP to this machine needs neither
 * @throws Error if the address of a proxy is invalid
 */
export function useSystemNetwork(url: string): void {
  if (/^http:\/\/(127\.0\.0\.1|localhost|\[::1\])([:/]|$)/.test(url)) return;
  const listed = (process.env.no_proxy || process.env.NO_PROXY || "").split(/[,\s]+/).filter(Boolean);
  const entries = [...listed, ...loopback];
  const host = URL.canParse(url) ? new URL(url).hostname : "";
  const isNew = !directHosts.has(host) && entries.some((entry) => covers(entry, withoutBrackets(host)));
  if (used && !isNew) return;
  // `fetch` compares an IPv6 address with its brackets, and `https.request` without them.
  if (isNew) directHosts.add(host).add(withoutBrackets(host));
  const env = { ...process.env, no_proxy: entries.includes("*") ? "*" : [...entries, ...directHosts].join(",") };
  try {
    process.getBuiltinModule("node:http").setGlobalProxyFromEnv(env);
  } catch {
    // The error of Node.js contains the address, which can have a password.
    throw new Error('HTTPS_PROXY and HTTP_PROXY must be URLs, such as "http://proxy.example.net:3128"');
  }
  if (used) return;
  setDefaultAutoSelectFamilyAttemptTimeout(attemptMs);
  const tls = process.getBuiltinModule("node:tls");
  tls.setDefaultCACertificates([...tls.getCACertificates("default"), ...tls.getCACertificates("system")]);
  used = true;
}

/**
 * Returns whether an entry of `NO_PROXY` is a range or a domain that contains a host. As in Go, which the providers use,
 * names are not resolved, and invalid ranges are ignored.
 */
function covers(entry: string, host: string): boolean {
  if (!isIP(host)) return host.endsWith(`.${entry.toLowerCase()}`);
  const [family, bits] = isIP(host) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, address = "", length = bits] = /^([^/]+)(?:\/(\d+))?$/.exec(withoutBrackets(entry)) ?? [];
  if (isIP(address) !== isIP(host) || Number(length) > bits) return false;
  const range = new BlockList();
  range.addSubnet(address, Number(length), family);
  return range.check(host, family);
}

function withoutBrackets(host: string): string {
  return host.replace(/[[\]]/g, "");
}
