/**
 * Warns if an HTTPS proxy would also get the connections inside the cluster. Orrery does not add to `no_proxy` itself,
 * because a changed variable reboots a node.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/pkg/environment, which etcd, trustd, the kubelet and
 * containerd use; golang.org/x/net: http/httpproxy.
 */
import { isIP } from "node:net";
import { hostOfEndpoint } from "../../../model/endpoint.ts";
import { contains, parseRange } from "../../../model/ranges.ts";
import { type Check, entriesAt, findingAt, type MachineConfigProblem, type Subject } from "./subject.ts";

interface Variables {
  /** ID of the document; empty for the main one. */
  document: string;
  key: string;
  values: Record<string, unknown>;
}

export const proxiedCluster: Check = (subject) => {
  const variablesAt = (content: unknown, key: string, document = ""): Variables => {
    return { document, key, values: Object.fromEntries(entriesAt(content, key)) };
  };
  const environment = subject.documents.find(({ kind }) => kind === "EnvironmentConfig");
  const ofMachine = [
    variablesAt(subject.main, "machine.env"),
    variablesAt(environment, "variables", "EnvironmentConfig"),
  ];
  const ofApiServer = subject.role === "worker" ? [] : [variablesAt(subject.main, "cluster.apiServer.env")];
  return [
    ...proxyFindings(subject, ofMachine, "etcd and the nodes", ["localhost"]),
    ...proxyFindings(subject, ofApiServer, "the API server", [".svc"]),
  ];
};

/**
 * All connections in a cluster use TLS, so `http_proxy` does not affect them.
 * @param sources of the variables of one program; a later one overrides
 * @param names that the hint also suggests
 */
function proxyFindings(
  subject: Subject,
  sources: readonly Variables[],
  who: string,
  names: string[],
): MachineConfigProblem[] {
  const values: Variables["values"] = Object.assign({}, ...sources.map((source) => source.values));
  const name = ["https_proxy", "HTTPS_PROXY"].find((each) => values[each]);
  const source = sources.findLast((each) => name !== undefined && name in each.values);
  if (!name || !source) return [];
  // The spelling that wins depends on the version of Go, so each one must be complete.
  const lists = [values.no_proxy, values.NO_PROXY].filter(Boolean).map(entriesOf);
  const isDirect = (target: string) => lists.length > 0 && lists.every((list) => matches(list, target));
  const missing = targetsOf(subject).flatMap(({ target, used = [] }) =>
    isDirect(target) || (used.length > 0 && used.every(isDirect)) ? [] : target,
  );
  if (missing.length === 0) return [];
  const message = `also sends connections of ${who} inside the cluster to the proxy`;
  const hint = `add ${[...missing, ...names.filter((each) => !isDirect(each))].join(",")} to no_proxy`;
  return findingAt(subject, `${source.key}.${name}`, { message, hint, isWarning: true }, source.document);
}

/** Returns the ranges of the cluster, with the addresses that nodes use in them, and the name of its endpoint. */
function targetsOf({ addresses, nodes }: Subject): { target: string; used?: string[] }[] {
  const { nodeSubnets, otherSubnets = [], podSubnets, serviceSubnets, vip, endpoint } = addresses;
  const known = nodes.length > 0 ? [vip, ...nodes.flatMap((node) => node.addresses)] : [];
  const subnets = [...nodeSubnets, ...otherSubnets].map(({ cidr }) => ({
    target: cidr,
    used: known.filter((address) => contains(parseRange(cidr), parseRange(address))),
  }));
  const host = hostOfEndpoint(endpoint);
  const isInSubnet = subnets.some(({ target }) => matches([target], host));
  const others = [...podSubnets, ...serviceSubnets, ...(isInSubnet ? [] : [host])];
  return [...subnets, ...others.map((target) => ({ target }))];
}

function entriesOf(list: unknown): string[] {
  return String(list)
    .split(",")
    .map((entry) => entry.trim().toLowerCase());
}

/** Entries are addresses, ranges, domains or `*`. Patterns such as `192.168.*` match nothing. */
function matches(entries: readonly string[], target: string): boolean {
  return entries.some((entry) => {
    if (entry === "*") return true;
    if (isRange(target)) return isRange(entry) && contains(parseRange(entry), parseRange(target));
    return target === entry || target.endsWith(entry.replace(/^(\*?\.)?/, "."));
  });
}

function isRange(text: string): boolean {
  const [, address = "", length = "0"] = text.match(/^([^/%]+)(?:\/(\d+))?$/) ?? [];
  return isIP(address) !== 0 && Number(length) <= (isIP(address) === 4 ? 32 : 128);
}
