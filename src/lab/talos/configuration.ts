import { shortName } from "../../model/node-names.ts";
import { changedPaths, documentsOf, foldedDocumentsOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";
import { filesError } from "./boot.ts";
import type { Yaml } from "./interface.ts";
import type { ConfigurationFacts } from "./state.ts";
import { wantedVolumes } from "./user-volumes.ts";

/**
 * Reads the facts from a machine configuration that determine the behavior of a machine.
 * @param fallbackName name of a node whose configuration contains none
 * @param keep stores a certificate and returns its key
 */
export function factsOf(text: string, fallbackName: string, keep: (certificate: string) => string): ConfigurationFacts {
  const documents = foldedDocumentsOf(text) as Yaml[];
  const main: Yaml = documents.find((document) => document.kind === undefined) ?? {};
  const machine: Yaml = main.machine ?? {};
  const cluster: Yaml = main.cluster ?? {};
  const install: Yaml = machine.install ?? {};
  const ofKind = (kind: string): Yaml => documents.find((document) => document.kind === kind) ?? {};
  const hostname = machine.network?.hostname ?? ofKind("HostnameConfig").hostname ?? fallbackName;
  const hasDomain = machine.kubelet?.registerWithFQDN ?? ofKind("KubeNodeConfig").registerWithFQDN;
  return {
    hash: sha256(text),
    role: machine.type === "worker" ? "worker" : "controlplane",
    nodeName: hasDomain ? hostname : shortName(hostname),
    clusterId: cluster.id ?? "",
    clusterName: cluster.clusterName ?? "",
    endpoint: cluster.controlPlane?.endpoint ?? "",
    vip: (machine.network?.interfaces ?? []).flatMap(withVlans).find(({ vip }: Yaml) => vip)?.vip.ip,
    addresses: addressesOf(machine, documents),
    ...((machine.network?.interfaces ?? []).flatMap(withVlans).some(({ dhcp }: Yaml) => dhcp === true)
      ? { usesDhcp: true }
      : {}),
    ...portOf(machine, documents),
    uplink: {
      gateways: [...(machine.network?.interfaces ?? []).flatMap(withVlans), ...documents]
        .flatMap((link) => link.routes ?? [])
        .flatMap((route) => route.gateway ?? []),
      nameServers: machine.network?.nameservers,
      timeServers: machine.time?.disabled ? [] : machine.time?.servers,
      bootTimeout: machine.time?.bootTimeout,
    },
    etcdSubnets: cluster.etcd?.advertisedSubnets ?? [],
    osCa: keep(machine.ca?.crt ?? ""),
    kubernetesCa: keep(cluster.ca?.crt ?? ""),
    ...(machine.acceptedCAs ? { acceptedOsCas: machine.acceptedCAs.map(({ crt }: Yaml) => keep(crt)) } : {}),
    ...(cluster.acceptedCAs ? { acceptedKubernetesCas: cluster.acceptedCAs.map(({ crt }: Yaml) => keep(crt)) } : {}),
    ...(/-root-ca-cert/.test(String(cluster.controllerManager?.extraArgs?.controllers)) ? { keepsRootCa: true } : {}),
    installDisk: install.disk || undefined,
    installSelector: install.diskSelector !== undefined,
    installBusPath: install.diskSelector?.busPath,
    installConditions: install.diskSelector && { ...install.diskSelector, busPath: undefined },
    userVolumes: wantedVolumes(documents),
    filesError: filesError(machine.files),
    installImage: install.image,
    kubeletVersion: imageTag(machine.kubelet?.image) ?? "",
    labels: machine.nodeLabels ?? {},
    kubeletLabels: pairsIn(machine.kubelet?.extraArgs?.["node-labels"]),
    annotations: machine.nodeAnnotations,
    taints: taintsOf(machine),
    talosTaints: machine.nodeTaints ?? {},
    ...(machine.type === "worker" || cluster.allowSchedulingOnControlPlanes ? {} : { rejectsPods: true }),
    podSubnets: cluster.network?.podSubnets,
    externalCni: cluster.network?.cni?.name === "none",
    extensionServices: documents
      .filter((document) => document.kind === "ExtensionServiceConfig")
      .map((document) => String(document.name)),
    kernelModules: (machine.kernel?.modules ?? []).map(({ name }: Yaml) => String(name)),
    encryptedVolumes: documents
      .filter((document) => document.kind === "VolumeConfig" && document.encryption !== undefined)
      .map((document) => String(document.name))
      .sort(),
  };
}

/** Workers register their taints with the kubelet when they join. Talos can set those of a control plane. */
function taintsOf(machine: Yaml): Record<string, string> {
  const registered: Yaml[] = machine.kubelet?.extraConfig?.registerWithTaints ?? [];
  const taints = registered.map(({ key, value, effect }) => [key, value ? `${value}:${effect}` : effect]);
  const ofFlag = pairsIn(machine.kubelet?.extraArgs?.["register-with-taints"]);
  return { ...(ofFlag ?? Object.fromEntries(taints)), ...(machine.type === "worker" ? {} : machine.nodeTaints) };
}

/** Splits a flag such as `a=1,b:NoSchedule`. */
function pairsIn(flag: unknown): Record<string, string> | undefined {
  if (!flag) return undefined;
  const entries = String(flag).split(",");
  return Object.fromEntries(entries.map((entry) => /^([^=:]*)[=:]?(.*)$/.exec(entry)?.slice(1) ?? []));
}

/** Returns the MAC address that selects the first link with addresses. Documents for links disable the default DHCP. */
function portOf(machine: Yaml, documents: Yaml[]): Pick<ConfigurationFacts, "port"> {
  const link = machine.network?.interfaces?.find((each: Yaml) => withVlans(each).some(({ addresses }) => addresses));
  const macAddress = link?.deviceSelector?.hardwareAddr?.toLowerCase();
  if (!macAddress || macAddress.includes("*")) return {};
  const hasDocuments = documents.some(({ kind }) => /^((Dummy)?Link|Bond|Bridge|VLAN|DHCPv[46])Config$/.test(kind));
  return { port: { macAddress, fallsBackToDhcp: !hasDocuments } };
}

function withVlans(link: Yaml): Yaml[] {
  return [link, ...(link.vlans ?? [])];
}

/** Returns the addresses of ordinary interfaces first, then those of loopbacks and dummies, without prefix lengths. */
function addressesOf(machine: Yaml, documents: Yaml[]): string[] {
  const ordinary: string[] = [];
  const loopbacks: string[] = [];
  for (const item of machine.network?.interfaces ?? []) {
    const list = item.dummy === true || item.interface === "lo" ? loopbacks : ordinary;
    list.push(
      ...withVlans(item)
        .flatMap((link) => link.addresses ?? [])
        .map(String),
    );
  }
  for (const document of documents) {
    if (!Array.isArray(document.addresses) || !/(Link|Dummy|Bond|VLAN|Bridge)Config$/.test(document.kind ?? ""))
      continue;
    const list = document.kind === "DummyLinkConfig" || document.name === "lo" ? loopbacks : ordinary;
    list.push(...document.addresses.map((entry: Yaml) => String(entry.address ?? entry)));
  }
  return [...new Set([...ordinary, ...loopbacks].map((address) => address.replace(/\/\d+$/, "")))];
}

/** Annotation of static pods with the version of their configuration. */
export const configVersion = "talos.dev/config-version";

/** Returns the tag of an image reference: `v1.11.5` of `ghcr.io/siderolabs/installer:v1.11.5`. */
function imageTag(image: string | undefined): string | undefined {
  return image?.match(/:([^/:@]+)(@sha256:[0-9a-f]+)?$/)?.[1];
}

/** Returns the Talos version of an installer: `v1.11.5` of `example.net/installer:v1.11.5-a1b2c3d4`. */
export function talosVersionOfImage(image: string | undefined): string | undefined {
  return imageTag(image)?.match(/^v\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?/)?.[0];
}

/** Keys of the machine section that a running node can change without a reboot (v1.11.5, `CanApplyImmediate`). */
const immediateMachineKeys = [
  "ca",
  "acceptedCAs",
  "time",
  "certSANs",
  "install",
  "network",
  "sysfs",
  "sysctls",
  "logging",
  "controlPlane",
  "kubelet",
  "kernel",
  "registries",
  "pods",
  "seccompProfiles",
  "nodeAnnotations",
  "nodeLabels",
  "nodeTaints",
];

const immediateFeatureKeys = [
  "kubernetesTalosAPIAccess",
  "kubePrism",
  "hostDNS",
  "imageCache",
  "nodeAddressSortAlgorithm",
];

/**
 * Returns the paths of changes that need a reboot; empty if all can be applied immediately. Only the machine
 * configuration itself is compared: changes of other documents never need a reboot.
 */
export function changesThatReboot(before: string, after: string): string[] {
  return changedPaths(reduced(before), reduced(after));
}

function reduced(text: string): Yaml {
  const main: Yaml = documentsOf(text).find((document) => document.kind === undefined) ?? {};
  const { debug: _debug, cluster: _cluster, ...rest } = main;
  const machine = without(rest.machine, immediateMachineKeys);
  if (machine?.features) machine.features = without(machine.features, immediateFeatureKeys);
  return { ...rest, machine };
}

function without(value: Yaml, keys: string[]): Yaml {
  if (!value) return value;
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}
