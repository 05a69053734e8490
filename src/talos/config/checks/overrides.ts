/** Reports patches with which a component starts, but no longer fits the rest of the cluster. */
import { isIP } from "node:net";
import { contains, nthAddress, parseRange } from "../../../model/ranges.ts";
import { documentId, listAt, settingAt } from "../patches/stack-patches.ts";
import { type Check, entriesAt, findingAt, type MachineConfigProblem, type Subject } from "./subject.ts";

const remove = "remove it from the patch";

/**
 * Component flags, each with a test for harmless values and the effect of any other value. Such a value can be
 * intended, so it only causes a warning.
 */
const flags: [key: string, fits: (value: string, subject: Subject) => boolean, effect: string][] = [
  [
    "machine.kubelet.extraArgs.hostname-override",
    (name, { node }) => name === node?.name,
    "gives the node a name that Orrery does not know",
  ],
  [
    "cluster.apiServer.extraArgs.secure-port",
    (port) => port === "6443",
    "moves the Kubernetes API away from its endpoint",
  ],
  [
    "cluster.apiServer.extraArgs.bind-address",
    (address) => ["0.0.0.0", "::"].includes(address),
    "keeps the API server from listening on the endpoint",
  ],
  [
    "cluster.controllerManager.extraArgs.allocate-node-cidrs",
    (value) => value !== "false",
    "leaves nodes without the pod ranges that Cilium needs",
  ],
  [
    "cluster.controllerManager.extraArgs.cluster-cidr",
    (ranges, { addresses }) => ranges === addresses.podSubnets.join(),
    "differs from the pod ranges that Cilium routes",
  ],
  [
    "cluster.apiServer.extraArgs.service-cluster-ip-range",
    (ranges, { addresses }) => ranges === addresses.serviceSubnets.join(),
    "differs from the ranges of the services",
  ],
];

export const overridingFlags: Check = (subject) =>
  flags.flatMap(([key, fits, message]) => {
    const value = settingAt(subject.main, key);
    const isUsed = subject.role === "controlplane" || key.startsWith("machine.");
    if (value === undefined || !isUsed || fits(String(value), subject)) return [];
    return findingAt(subject, key, { message, hint: remove, isWarning: true });
  });

/**
 * Warns if `clusterDNS` does not point to CoreDNS. Talos gives the DNS service the tenth address of each range of
 * services.
 */
export const otherDns: Check = (subject) => {
  const services = subject.addresses.serviceSubnets.map((cidr) => nthAddress(parseRange(cidr), 10));
  const servers = listAt<string>(subject.main, "machine.kubelet.clusterDNS");
  if (servers.length === 0 || servers.some((address) => services.includes(address))) return [];
  const message = `sends the DNS queries of pods to another address than that of CoreDNS, ${services[0]}`;
  return findingAt(subject, "machine.kubelet.clusterDNS", {
    message,
    hint: `${remove}, unless a DNS server runs there`,
    isWarning: true,
  });
};

/**
 * Warns about `machine.nodeTaints` on workers. The admission plug-in NodeRestriction rejects a worker's change of its
 * own taints, together with the labels in the same request.
 */
export const taintsOfWorkers: Check = (subject) => {
  if (subject.role !== "worker" || entriesAt(subject.main, "machine.nodeTaints").length === 0) return [];
  const message = "has no effect, because Kubernetes does not allow a worker to change its taints";
  return findingAt(subject, "machine.nodeTaints", { message, hint: "set taints of the pool instead", isWarning: true });
};

export const unreachableEtcd: Check = (subject) => {
  const [address] = subject.node?.addresses ?? [];
  const subnets = listAt<string>(subject.main, "cluster.etcd.listenSubnets").filter((cidr) =>
    isIP(cidr.split("/")[0] ?? ""),
  );
  if (!address || subnets.length === 0 || subnets.some((cidr) => contains(parseRange(cidr), parseRange(address))))
    return [];
  const message = "keeps etcd from listening on the address that it advertises";
  return findingAt(subject, "cluster.etcd.listenSubnets", {
    message,
    hint: `add ${subject.addresses.nodeSubnets[0]?.cidr}`,
  });
};

/** Warns about settings for the service of an extension that the node does not have. Talos ignores them. */
export function unusedServices(subject: Subject, extensions: readonly string[]): MachineConfigProblem[] {
  return subject.documents.flatMap((document) => {
    const [start = ""] = String(document.name).split("-");
    if (document.kind !== "ExtensionServiceConfig" || extensions.some((name) => name.includes(start))) return [];
    const message = "configures a service that no extension of the node provides";
    const finding = {
      value: document.name,
      message,
      hint: "add its extension to extensions",
      isWarning: true,
    } as const;
    return findingAt(subject, "name", finding, documentId(document));
  });
}
