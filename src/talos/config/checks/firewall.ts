/**
 * Reports patches with which Talos' ingress firewall closes ports that the cluster needs.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/nftables_chain_config.go.
 */
import type { NodePlan } from "../../../model/facts.ts";
import { contains, parseRange, type Range } from "../../../model/ranges.ts";
import { documentId, listAt, type Plain, settingAt } from "../patches/stack-patches.ts";
import { type Check, findingAt, type MachineConfigProblem, type Subject } from "./subject.ts";

interface Port {
  number: number;
  service: string;
  /** Role of the nodes that listen. @default both */
  on?: NodePlan["role"];
  /** Role of the nodes that connect. @default both */
  from?: NodePlan["role"];
  /** Whether Orrery connects too, from an unknown address. @default false */
  isRemote?: true;
}

/**
 * The required ports, all TCP. BGP needs none, because nodes open its sessions themselves. The UDP port of Cilium's
 * tunnels for `otherSubnets` is not checked.
 */
const ports: Port[] = [
  { number: 2379, service: "etcd", on: "controlplane", from: "controlplane" },
  { number: 2380, service: "etcd peers", on: "controlplane", from: "controlplane" },
  { number: 6443, service: "Kubernetes API", on: "controlplane", isRemote: true },
  { number: 10_250, service: "kubelet", from: "controlplane" },
  { number: 50_000, service: "Talos API", from: "controlplane", isRemote: true },
  { number: 50_001, service: "trustd", on: "controlplane", from: "worker" },
];

/** Linux uses these ports for the connections that a node opens. */
const ephemeralPorts = [32_768, 60_999];

/** Sources that never leave their machine or their link. */
const localRanges = ["127.0.0.0/8", "169.254.0.0/16", "::1", "fe80::/10"];

export const closedPorts: Check = (subject) => {
  const rules = subject.documents.filter(({ kind }) => kind === "NetworkRuleConfig");
  const needed = ports.filter(({ on = subject.role }) => on === subject.role);
  const isBlocking = subject.documents.some(
    ({ kind, ingress }) => kind === "NetworkDefaultActionConfig" && ingress === "block",
  );
  return isBlocking ? closedByDefault(subject, rules, needed) : closedByRules(subject, rules, needed);
};

/** With `ingress: block`, a client needs one rule that allows it. */
function closedByDefault(subject: Subject, rules: readonly Plain[], needed: readonly Port[]): MachineConfigProblem[] {
  const closed = needed.filter((port) => {
    const own = rules.filter((rule) => selects(rule, port.number));
    return isClosed(subject, port, own, (client) => own.some((rule) => allows(rule, client)));
  });
  if (closed.length === 0) return [];
  const hint = `add a NetworkRuleConfig that allows them from ${nodeSubnetOf(subject).cidr}, and the APIs also from where Orrery runs`;
  const finding = { value: "block", message: closes(closed, subject), hint };
  return findingAt(subject, "ingress", finding, "NetworkDefaultActionConfig");
}

/** Without a default action, each rule drops what does not come from its subnets, so all rules must allow a client. */
function closedByRules(subject: Subject, rules: readonly Plain[], needed: readonly Port[]): MachineConfigProblem[] {
  const isClosedBy = (chosen: readonly Plain[], port: Port) => {
    const own = chosen.filter((rule) => selects(rule, port.number));
    return own.length > 0 && isClosed(subject, port, own, (client) => own.every((rule) => allows(rule, client)));
  };
  return rules.flatMap((rule, index) => {
    const closesTogether = (port: Port) =>
      isClosedBy(rules.slice(0, index + 1), port) && !isClosedBy(rules.slice(0, index), port);
    const closed = needed.filter((port) => isClosedBy([rule], port) || closesTogether(port));
    const remote = hasRemoteSource(subject, rules, closed) ? "" : ", and that from which Orrery runs";
    const hint = `add the subnet ${nodeSubnetOf(subject).cidr} to its ingress${remote}`;
    const finding = closed.length > 0 ? { message: closes(closed, subject), hint } : warningFor(subject, rule, needed);
    return finding ? findingAt(subject, "portSelector", finding, documentId(rule)) : [];
  });
}

/** Returns whether all rules for the closed API ports allow some address from which Orrery could connect. */
function hasRemoteSource(subject: Subject, rules: readonly Plain[], closed: readonly Port[]): boolean {
  const own = rules.filter((rule) => closed.some(({ number, isRemote }) => isRemote && selects(rule, number)));
  return remoteSourcesOf(subject, own).some((source) => own.every((rule) => allows(rule, source)));
}

/** Warns about a rule whose effect depends on addresses that the plan does not know. */
function warningFor(
  subject: Subject,
  rule: Plain,
  needed: readonly Port[],
): Omit<MachineConfigProblem, "path"> | undefined {
  const subnet = nodeSubnetOf(subject);
  const sources = remoteSourcesOf(subject, [rule]);
  if (sources.every((source) => allows(rule, source))) return undefined;
  // Without `ingress: block`, Talos does not track connections, so a rule for these ports also drops replies.
  if (["tcp", "udp"].some((protocol) => ephemeralPorts.every((port) => selects(rule, port, protocol)))) {
    const message = "also drops the answers of registries, DNS servers and NTP servers outside its subnets";
    const hint = `leave out the ports ${ephemeralPorts.join("-")}, or add a NetworkDefaultActionConfig with ingress: block`;
    return { message, hint, isWarning: true };
  }
  const apis = needed.filter(({ number, isRemote }) => isRemote && selects(rule, number));
  if (apis.length === 0 || sources.some((source) => contains(subnet, source) && allows(rule, source))) return undefined;
  const message = `drops all other sources on ${namesOf(apis)}, so Orrery must run in one of its subnets`;
  return { message, hint: `otherwise, add ${subnet.cidr} and the subnet from which Orrery runs`, isWarning: true };
}

/** Returns whether Orrery or another node cannot connect to a port that it needs. @param rules that cover the port */
function isClosed(subject: Subject, port: Port, rules: readonly Plain[], isAllowed: (client: Range) => boolean) {
  if (port.isRemote && !remoteSourcesOf(subject, rules).some(isAllowed)) return true;
  const { node, nodes } = subject;
  // The addresses of Cluster API's machines are unknown, so one allowed address in the node subnet is enough.
  const isOfMachines = (source: Range) => contains(nodeSubnetOf(subject), source) && isAllowed(source);
  if (!node) return !remoteSourcesOf(subject, rules).some(isOfMachines);
  const clients = nodes.filter(({ name, role }) => name !== node.name && role === (port.from ?? role));
  return clients.some(({ addresses: [address] }) => address !== undefined && !isAllowed(parseRange(address)));
}

/**
 * Returns addresses from which Orrery can connect to the first address of a node: one for each part of the network that
 * the rules can distinguish. Pods, services and nodes are not among them.
 */
function remoteSourcesOf(subject: Subject, rules: readonly Plain[]): Range[] {
  const { podSubnets, serviceSubnets, loopbackRanges, vip } = subject.addresses;
  const ofNodes = subject.nodes.flatMap(({ addresses }) => addresses);
  const inside = [...podSubnets, ...serviceSubnets, ...loopbackRanges, ...localRanges, ...ofNodes, vip].map(parseRange);
  const subnet = nodeSubnetOf(subject);
  const all = parseRange(subnet.family === "ipv4" ? "0.0.0.0/0" : "::/0");
  const written = rules.flatMap((rule) => [...rangesOf(rule, "subnet"), ...rangesOf(rule, "except")]);
  return [all, subnet, ...inside, ...written]
    .filter(({ family }) => family === all.family)
    .flatMap(({ first, last }) => [first, last + 1n])
    .map((address) => ({ ...all, first: address, last: address }))
    .filter((source) => contains(all, source) && !inside.some((range) => contains(range, source)));
}

function nodeSubnetOf({ addresses }: Subject): Range {
  return parseRange(addresses.nodeSubnets[0]?.cidr ?? "");
}

function closes(closed: readonly Port[], { role }: Subject): string {
  return `closes TCP ports that the cluster needs on ${role === "worker" ? "workers" : "control plane nodes"}: ${namesOf(closed)}`;
}

function namesOf(listed: readonly Port[]): string {
  return listed.map(({ number, service }) => `${number} (${service})`).join(", ");
}

/** Returns whether a rule covers a port. Its entries are numbers, or ranges such as `50000-50001`. */
function selects(rule: Plain, number: number, protocol = "tcp"): boolean {
  return (
    settingAt(rule, "portSelector.protocol") === protocol &&
    listAt<unknown>(rule, "portSelector.ports").some((port) => {
      const [first = 0, last = first] = String(port).split("-").map(Number);
      return first <= number && number <= last;
    })
  );
}

function allows(rule: Plain, source: Range): boolean {
  const isIn = (key: "subnet" | "except") => rangesOf(rule, key).some((range) => contains(range, source));
  return isIn("subnet") && !isIn("except");
}

function rangesOf(rule: Plain, key: "subnet" | "except"): Range[] {
  return listAt(rule, "ingress").flatMap((entry) => (entry[key] ? parseRange(String(entry[key])) : []));
}
