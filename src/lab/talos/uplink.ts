/**
 * The servers that a machine reaches. Private addresses are in its own network, and all others are behind its gateway.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/time/sync.go, and the conditions of services/{etcd,kubelet}.go.
 */
import { isIP } from "node:net";
import type { ConfigurationFacts, Machine, TalosPart } from "./state.ts";

export function timeServersOf(machine: Machine): string[] {
  return factsOf(machine)?.uplink?.timeServers ?? ["time.cloudflare.com"];
}

/** Returns the error of Go for a request of a machine to a server; undefined if the server answers. */
export function connectionError(part: TalosPart, machine: Machine, server: string, port: number): string | undefined {
  const { withoutUplink = [], deadServers = [] } = part;
  const { nodeName = machine.hardware.key, uplink } = factsOf(machine) ?? {};
  const { gateways = [], nameServers = ["1.1.1.1"] } = uplink ?? {};
  const isCutOff = withoutUplink.includes("*") || withoutUplink.includes(nodeName);
  const isRouted = !isCutOff && !gateways.some((gateway) => deadServers.includes(gateway));
  const isLocal = (host: string): boolean => /^(10\.|192\.168\.|fd..:|\/dev\/)/.test(host);
  const reaches = (host: string): boolean => !deadServers.includes(host) && (isRouted || isLocal(host));
  if (!isIP(server) && !isLocal(server)) {
    if (isCutOff || !nameServers.some(reaches)) return `lookup ${server} on 127.0.0.53:53: server misbehaving`;
    if (/\.invalid\.?$/.test(server)) return `lookup ${server} on 127.0.0.53:53: no such host`;
  }
  if (reaches(server)) return undefined;
  return `${port === 123 ? "read udp" : "dial tcp"} ${isIP(server) ? server : "192.0.2.1"}:${port}: i/o timeout`;
}

/** Returns why a machine gets the time from none of its servers; undefined if it does. */
export function timeError(part: TalosPart, machine: Machine): string | undefined {
  const errors = timeServersOf(machine).map((server) => connectionError(part, machine, server, 123));
  return errors.includes(undefined) ? undefined : errors[0];
}

export function registryError(part: TalosPart, machine: Machine, image: string): string | undefined {
  const [registry = ""] = image.split("/");
  const error = connectionError(part, machine, registry, 443)?.replace(/^lookup/, "dial tcp: lookup");
  const request = `failed to do request: Head "https://${registry}/v2/"`;
  return error && `failed to pull image "${image}": failed to resolve reference "${image}": ${request}: ${error}`;
}

function factsOf({ active, persisted }: Machine): ConfigurationFacts | undefined {
  return active ?? persisted;
}
