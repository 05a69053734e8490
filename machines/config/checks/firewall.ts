/**
 * Ports that Talos' ingress firewall closes, although the cluster needs them.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/nftables_chain_config.go.
 */
import type { NodePlan } from "../../../facts/facts.ts";
import { contains, parseRange } from "../../../facts/ranges.ts";
import { documentId, listAt, type Plain, settingAt } from "../stack-patches.ts";
import { type Check, findingAt, type Subject } from "./subject.ts";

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

/** All use TCP. Cilium routes without tunnels, and nodes open their BGP sessions themselves. */
const ports: Port[] = [
  { number: 2379, service: "etcd", on: "controlplane", from: "controlplane" },
  { number: 2380, service: "etcd peers", on: "controlplane", from: "controlplane" },
  { number: 6443, service: "Kubernetes API", on: "controlplane", isRemote: true },
  { number: 10_250, service: "kubelet", from: "controlplane" },
  { number: 50_000, service: "Talos API", from: "controlplane", isRemote: true },
  { number: 50_001, service: "trustd", on: "controlplane", from: "worker" },
];

export const closedPorts: Check = (subject) => {
  const rules = subject.documents.filter(({ kind }) => kind === "NetworkRuleConfig");
  const needed = ports.filter(({ on = subject.role }) => on === subject.role);
  const subnet = subject.addresses.nodeSubnets[0]?.cidr;
  const isBlocking = subject.documents.some(
    ({ kind, ingress }) => kind === "NetworkDefaultActionConfig" && ingress === "block",
  );
  if (isBlocking) {
    const closed = needed.filter((port) => {
      const own = rules.filter((rule) => selects(rule, port));
      if (port.isRemote && own.length === 0) return true;
      return clientsOf(subject, port).some((client) => !own.some((rule) => allows(rule, client)));
    });
    if (closed.length === 0) return [];
    const hint = `add a NetworkRuleConfig that allows them from ${subnet}, and the APIs also from where Orrery runs`;
    return findingAt(
      subject,
      "ingress",
      { value: "block", message: closes(closed, subject), hint },
      "NetworkDefaultActionConfig",
    );
  }
  // Without a default action, each rule drops what does not come from its subnets.
  return rules.flatMap((rule) => {
    const closed = needed.filter(
      (port) => selects(rule, port) && clientsOf(subject, port).some((client) => !allows(rule, client)),
    );
    if (closed.length === 0) return [];
    const hint = `add the subnet ${subnet} to its ingress`;
    return findingAt(subject, "portSelector", { message: closes(closed, subject), hint }, documentId(rule));
  });
};

function closes(closed: readonly Port[], { role }: Subject): string {
  const names = closed.map(({ number, service }) => `${number} (${service})`).join(", ");
  return `closes TCP ports that the cluster needs on ${role === "worker" ? "workers" : "control planes"}: ${names}`;
}

/** Returns the addresses of the other nodes that connect to a port; undefined stands for an unknown one. */
function clientsOf({ node, nodes }: Subject, { from }: Port): (string | undefined)[] {
  if (!node) return [undefined];
  return nodes.flatMap(({ name, role, addresses }) =>
    name !== node.name && role === (from ?? role) ? addresses.slice(0, 1) : [],
  );
}

/** Ports are numbers, or ranges such as `50000-50001`. */
function selects(rule: Plain, { number }: Port): boolean {
  return (
    settingAt(rule, "portSelector.protocol") === "tcp" &&
    listAt<unknown>(rule, "portSelector.ports").some((port) => {
      const [first = 0, last = first] = String(port).split("-").map(Number);
      return first <= number && number <= last;
    })
  );
}

function allows(rule: Plain, address: string | undefined): boolean {
  if (address === undefined) return true;
  const ingress = listAt(rule, "ingress");
  const isIn = (key: string) =>
    ingress.some((entry) => entry[key] && contains(parseRange(String(entry[key])), parseRange(address)));
  return isIn("subnet") && !isIn("except");
}
