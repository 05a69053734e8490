/**
 * Recognizes volumes on a server outside the cluster by its address, because users choose the names of many drivers.
 * Source: github.com/democratic-csi/democratic-csi: src/driver (`volume_context`); github.com/kubernetes-csi/csi-driver-iscsi
 * (`targetPortal`); github.com/ceph/ceph-csi: deploy/csi-config-map-sample.yaml.
 */
import { isIP } from "node:net";
import { z } from "zod";
import { shortName } from "../../../model/node-names.ts";
import { contains, parseRange } from "../../../model/ranges.ts";
import { type Kubectl, listObjects } from "../../clients/kubectl.ts";
import { selects } from "../../clients/label-selector.ts";
import type { DataObject, PodObject, ServiceObject } from "../../clients/objects.ts";
import { isCephDriver } from "./volume-ceph.ts";
import { onlyCopy, type StorageNode, type UsedVolume, type VolumeCopies } from "./volume-types.ts";

const cephClusters = z.array(z.object({ clusterID: z.string(), monitors: z.array(z.string()).default([]) }));
type CephClusters = z.infer<typeof cephClusters>;

/** Returns the volumes that name servers, none of which is a node, a pod or a Service. */
export async function onOtherServers(
  kubectl: Kubectl,
  volumes: UsedVolume[],
  nodes: StorageNode[],
): Promise<Set<UsedVolume>> {
  const ceph = volumes.some(({ driver }) => isCephDriver(driver)) ? await readCephClusters(kubectl) : [];
  const served = volumes.filter((volume) => serversOf(volume, ceph).length > 0);
  if (served.length === 0) return new Set();
  const isOutside = outsideOf(nodes, await listObjects<ServiceObject>(kubectl, "services", "--all-namespaces"));
  return new Set(served.filter((volume) => serversOf(volume, ceph).map(hostOf).every(isOutside)));
}

/**
 * Locates the data of file shares whose server runs in the cluster. A server pod with a PVC is skipped, because that
 * PVC is checked like any other. A server pod without one is assumed to keep the files on its node.
 */
export async function onOwnServers(
  kubectl: Kubectl,
  shares: UsedVolume[],
  nodes: StorageNode[],
): Promise<VolumeCopies> {
  const found: VolumeCopies = { holdings: [], unlocated: [] };
  const served = shares.filter((volume) => serversOf(volume, []).length > 0);
  if (served.length === 0) return found;
  const services = await listObjects<ServiceObject>(kubectl, "services", "--all-namespaces");
  const isOutside = outsideOf(nodes, services);
  const inside = served.filter((volume) => !serversOf(volume, []).map(hostOf).every(isOutside));
  if (inside.length === 0) return found;
  const pods = await listObjects<PodObject>(kubectl, "pods", "--all-namespaces");
  for (const volume of inside) {
    const hosts = serversOf(volume, []).map(hostOf);
    const named = services.filter((service) => hosts.some((host) => isAddressOf(service, host)));
    const servers = pods.filter((pod) => pod.spec.nodeName && named.some((service) => isBehind(service, pod)));
    if (servers.length === 0) found.unlocated.push(volume);
    for (const { spec } of servers.filter((pod) => !pod.spec.volumes?.some((each) => each.persistentVolumeClaim))) {
      const copies = [{ node: spec.nodeName ?? "", isUsable: true }];
      found.holdings.push({ driver: volume.driver, volumes: [volume.label], copies, harmOf: () => onlyCopy });
    }
  }
  return found;
}

function isBehind({ metadata, spec }: ServiceObject, pod: PodObject): boolean {
  const matchLabels = spec?.selector;
  if (!matchLabels || pod.metadata.namespace !== metadata.namespace) return false;
  return selects({ matchLabels }, pod.metadata.labels);
}

function isAddressOf(service: ServiceObject, host: string): boolean {
  const { name, namespace } = service.metadata;
  if (isIP(host)) return addressesOf(service).some((address) => contains(parseRange(address), parseRange(host)));
  return [name, `${name}.${namespace}`].includes(host) || `.${host}.`.includes(`.${name}.${namespace}.svc.`);
}

function addressesOf({ spec = {}, status }: ServiceObject): string[] {
  return [spec.clusterIP, spec.clusterIPs, spec.externalIPs, status?.loadBalancer?.ingress?.map(({ ip }) => ip)]
    .flat()
    .flatMap((address = "") => (isIP(address) ? address : []));
}

function serversOf({ attributes }: UsedVolume, ceph: CephClusters): string[] {
  const named = Object.entries(attributes).flatMap(([key, value]) => {
    if (/^((nfs|smb)?server|(target)?portals?)$/i.test(key)) return value.split(",");
    // Only accept values with `//`. Others can be the name of a protocol or of a disk.
    return /^(transports?|source)$/.test(key) && /^(\w+:)?\/\//.test(value) ? value.split(",") : [];
  });
  const monitors = ceph.flatMap(({ clusterID, monitors }) => (clusterID === attributes.clusterID ? monitors : []));
  // Strip brackets and quotes, because a list of servers can be written as JSON.
  return [...named, ...monitors].map((each) => each.replace(/\s|\["|"\]|\[\]|"/g, "")).filter(Boolean);
}

/** Returns the host in `nas`, `[fd00::5]:3260`, `tcp://nas:4420` or `//nas/share`; empty if the text has none. */
function hostOf(server: string): string {
  const url = `http://${isIP(server) === 6 ? `[${server}]` : server.replace(/^(\w+:)?\/\//, "")}`;
  return /^\/[^/]/.test(server) ? "" : (URL.parse(url)?.hostname.replace(/^\[|[\].]$/g, "") ?? "");
}

function outsideOf(nodes: StorageNode[], all: ServiceObject[]): (host: string) => boolean {
  const services = all.filter(({ spec }) => spec?.type !== "ExternalName");
  const addresses = services.flatMap(addressesOf);
  const ranges = ["127.0.0.0/8", "::1", ...nodes.flatMap((node) => node.addresses), ...addresses].flatMap((each) =>
    isIP(each.replace(/\/\d+$/, "")) ? parseRange(each) : [],
  );
  const machines = new Set(["", "localhost", ...nodes.map(({ name }) => shortName(name))]);
  const names = new Set(services.flatMap(({ metadata: { name, namespace } }) => [name, `${name}.${namespace}`]));
  return (host) =>
    isIP(host)
      ? !ranges.some((range) => contains(range, parseRange(host)))
      : !machines.has(shortName(host)) && !names.has(host) && !/\.(svc|pod)(\.|$)/.test(host);
}

/**
 * Reads the monitors of each Ceph cluster from the ceph-csi configuration, because a PV only has the cluster's ID. If
 * the configuration is invalid, the location of these volumes stays unknown.
 */
async function readCephClusters(kubectl: Kubectl): Promise<CephClusters> {
  const place = ["configmaps", "--all-namespaces", "--field-selector=metadata.name=ceph-csi-config"];
  const found = await listObjects<DataObject>(kubectl, ...place);
  try {
    return found.flatMap(({ data }) => cephClusters.parse(JSON.parse(data?.["config.json"] ?? "[]")));
  } catch {
    return [];
  }
}
