/**
 * Settings of the machine configuration that patches must not change, because Orrery manages them. A patch that only
 * repeats Orrery's value is accepted later: see `repeated-settings.ts`.
 */
import { type Problem, pathOf, uniqueByPath } from "../../config/problems.ts";

interface ReservedSetting {
  /** Path in the machine configuration: `cluster.network.cni`. */
  path: string;
  /** Completes "is ...". */
  reason: string;
  /** Key of the stack file that changes it. */
  instead?: string;
  /** True if `instead` is only a key of bare-metal machines. @default false */
  isOfMetal?: boolean;
  allowedValue?: unknown;
  /** True if only Orrery's Cilium requires it. @default false */
  isOfCilium?: boolean;
  /** True if it is only reserved in downstream clusters. @default false */
  isOfDownstream?: boolean;
}

/** Properties of a cluster that allow its patches to change settings that are otherwise reserved. */
export interface Freedoms {
  /** Whether the network plugin is not Orrery's Cilium. @default false */
  hasOtherCni?: boolean;
  /** Whether nodes, pods and services only have IPv4 addresses. @default false */
  isIpv4Only?: boolean;
}

const secrets = "a secret of the cluster, which is created once and must never change";
const version = "the Kubernetes version of the release";

/** Paths of the cluster's keys and tokens in a machine configuration. */
export const clusterSecrets = [
  ...["machine.token", "machine.ca", "cluster.id", "cluster.secret", "cluster.token", "cluster.ca"],
  ...["cluster.aggregatorCA", "cluster.serviceAccount", "cluster.etcd.ca"],
  ...["cluster.secretboxEncryptionSecret", "cluster.aescbcEncryptionSecret"],
];

const reservedSettings: ReservedSetting[] = [
  ...clusterSecrets.map(secretOf),
  { path: "machine.type", reason: "the role of the node", instead: "controlPlanes, workers or metal" },
  {
    path: "machine.install.image",
    reason: "the installer of the release",
    instead: "releases in orrery:shared, or installer, extensions, secureBoot and overlay of the node",
  },
  ...["machine.install.disk", "machine.install.diskSelector"].map((path) => {
    return { path, reason: "the disk that Talos is installed on", instead: "metal[].installDisk", isOfMetal: true };
  }),
  {
    path: "machine.install.extraKernelArgs",
    reason: "a list that Talos ignores on machines with UEFI",
    instead: "kernelArguments of the node, its pool or the release",
  },
  {
    path: "machine.network.hostname",
    reason: "the name of the node",
    instead: "overrides.<node>.name or metal[].name",
  },
  {
    path: "machine.features.kubePrism",
    reason: "the load balancer that Cilium reaches the API through",
    isOfCilium: true,
  },
  { path: "machine.kubelet.nodeIP", reason: "the range of the node's addresses", instead: "network" },
  { path: "machine.kubelet.image", reason: version, instead: "releases in orrery:shared" },
  { path: "cluster.etcd.advertisedSubnets", reason: "the range that etcd uses", instead: "network" },
  { path: "cluster.apiServer.image", reason: version, instead: "releases in orrery:shared" },
  { path: "cluster.controllerManager.image", reason: version, instead: "releases in orrery:shared" },
  { path: "cluster.scheduler.image", reason: version, instead: "releases in orrery:shared" },
  { path: "cluster.clusterName", reason: "the name of the cluster", instead: "name" },
  { path: "cluster.controlPlane", reason: "the address of the Kubernetes API", instead: "network" },
  { path: "cluster.network.podSubnets", reason: "the range of the pods", instead: "network" },
  { path: "cluster.network.serviceSubnets", reason: "the range of the services", instead: "network" },
  {
    path: "cluster.network.dnsDomain",
    reason: "the DNS domain that add-ons use",
    allowedValue: "cluster.local",
    isOfDownstream: true,
  },
  {
    path: "cluster.network.cni",
    reason: "the network plugin, and Orrery installs Cilium",
    allowedValue: { name: "none" },
    isOfCilium: true,
  },
  {
    path: "cluster.proxy",
    reason: "kube-proxy, which Cilium replaces",
    allowedValue: { disabled: true },
    isOfCilium: true,
  },
  {
    path: "cluster.allowSchedulingOnControlPlanes",
    reason: "a setting that add-ons depend on",
    instead: "machine.scheduleOnControlPlanes",
  },
];

function secretOf(path: string): ReservedSetting {
  return { path, reason: secrets };
}

/**
 * Documents that conflict with settings of this program. Source: `V1Alpha1ConflictValidate` in
 * pkg/machinery/config/types/network of siderolabs/talos at v1.12.0.
 */
const reservedDocuments = [
  { kind: "HostnameConfig", reason: "the name of the node", instead: "overrides.<node>.name or metal[].name" },
  { kind: "ResolverConfig", reason: "the DNS servers", instead: "machine.dnsServers and machine.searchDomains" },
  { kind: "TimeSyncConfig", reason: "the NTP servers", instead: "machine.ntpServers" },
];

/** Kernel parameters that are required to forward packets between pods. */
const requiredSysctls: Record<string, string> = {
  "net.ipv4.ip_forward": "1",
  "net.ipv6.conf.all.forwarding": "1",
  "net.ipv6.conf.all.disable_ipv6": "0",
};

export function reservedSettingProblems(place: string, patch: Record<string, unknown>, free: Freedoms = {}): Problem[] {
  const document = reservedDocuments.find(({ kind }) => kind === patch.kind);
  if (document) {
    const { kind, reason, instead } = document;
    const hint = `remove the document and set ${instead}`;
    return [{ path: `${place}.kind`, value: kind, message: `sets ${reason}, which Orrery sets itself`, hint }];
  }
  if (patch.kind !== undefined) return [];
  const { machine } = patch as { machine?: { sysctls?: Record<string, unknown> } };
  const problems = reservedSettings
    .filter(({ isOfCilium }) => !(isOfCilium && free.hasOtherCni))
    .filter(({ isOfDownstream }) => !isOfDownstream || place.startsWith("downstream"))
    .flatMap((setting) => changed(place, patch, setting));
  return [
    // Removing an object removes several settings; only the first one is reported.
    ...uniqueByPath(problems),
    ...sysctlProblems(`${place}.machine.sysctls`, machine?.sysctls, free),
  ];
}

export function sysctlProblems(
  place: string,
  sysctls: Record<string, unknown> | undefined,
  free: Freedoms = {},
): Problem[] {
  return Object.entries(sysctls ?? {}).flatMap(([key, value]) => {
    const name = key.replaceAll("/", ".");
    const isUnused = free.hasOtherCni && free.isIpv4Only && name.startsWith("net.ipv6.");
    const needed = isUnused ? undefined : requiredSysctls[name];
    if (needed === undefined || String(value) === needed) return [];
    const path = `${place}${pathOf([key]).replace(/^(?!\[)/, ".")}`;
    return [{ path, value, message: "stops the network of the pods", allowed: needed }];
  });
}

function changed(
  place: string,
  patch: Record<string, unknown>,
  { path, reason, instead, isOfMetal, allowedValue }: ReservedSetting,
): Problem[] {
  const keys = path.split(".");
  let value: unknown = patch;
  for (const [index, key] of keys.entries()) {
    if (typeof value !== "object" || value === null) return [];
    if ("$patch" in value) {
      const at = [place, ...keys.slice(0, index), "$patch"].join(".");
      return [{ path: at, message: `removes ${path}, which is ${reason}`, hint: "remove single keys only" }];
    }
    value = (value as Record<string, unknown>)[key];
  }
  if (value === undefined || (allowedValue !== undefined && JSON.stringify(value) === JSON.stringify(allowedValue)))
    return [];
  if (isOfMetal && !/^(metal|downstream)/.test(place)) {
    const metal = /^(machine|nodes)\./.test(place) ? ", and bare-metal machines have installDisk" : "";
    const hint = `remove it from the patch: Orrery selects the system disk of a VM by its bus path${metal}`;
    return [{ path: `${place}.${path}`, message: `is ${reason}`, hint }];
  }
  const hint =
    instead && !place.startsWith("downstream")
      ? `remove it from the patch and set ${instead}`
      : "remove it from the patch";
  return [{ path: `${place}.${path}`, message: `is ${reason}`, hint }];
}
