/**
 * Decides whether a disk can have a Ceph OSD of Rook. No single sign is reliable: a purged OSD leaves its label on the
 * disk, Talos can list a disk as empty after Ceph has taken it, and the path in a Deployment can date from an earlier
 * boot. So a disk only counts as free if the node's other disks account for all its OSDs.
 * Source: github.com/rook/rook: pkg/operator/ceph/cluster/osd (labels.go, spec.go), pkg/daemon/ceph/osd (remove.go, volume.go).
 */
import { basename } from "node:path";
import { type Kubectl, listObjects, listType } from "../../clients/kubectl.ts";
import { hasNothingKnown, type SeenDisk } from "./disk-contents.ts";

export interface Osd {
  /** Name of its Deployment. */
  name: string;
  /** Empty if it can run on any node. */
  nodes: string[];
  /** Format of its disk in Talos. An encrypted OSD is a logical volume. */
  format: "bluestore" | "lvm2-pv";
  path?: string;
  /** Whether it can have a metadata device, so that the number of disks proves nothing. */
  canSpanDisks: boolean;
}

interface Container {
  env?: { name: string; value?: string }[];
}

/** Rook reads `config` for the cluster, for a node, and for a device. */
interface Storage {
  name?: string;
  config?: Record<string, string> | null;
  nodes?: Storage[] | null;
  devices?: Storage[] | null;
}

interface OsdDeployment {
  metadata: { name: string };
  spec: {
    template: {
      spec: { nodeSelector?: Record<string, string>; containers?: Container[]; initContainers?: Container[] };
    };
  };
}

/** Lists the OSDs by their Deployments. That includes stopped OSDs, because only a purge deletes the Deployment. */
export async function readOsds(kubectl: Kubectl): Promise<Osd[]> {
  const args = ["deployments", "--all-namespaces", "--selector", "app=rook-ceph-osd"];
  const osds = (await listObjects<OsdDeployment>(kubectl, ...args)).map(({ metadata, spec }): Osd => {
    const { nodeSelector = {}, containers = [], initContainers = [] } = spec.template.spec;
    const variables = [...containers, ...initContainers].flatMap(({ env = [] }) => env);
    const variable = (key: string) => variables.find(({ name }) => name === key)?.value;
    return {
      name: metadata.name,
      nodes: Object.values(nodeSelector),
      format: variable("ROOK_CV_MODE") === "lvm" ? "lvm2-pv" : "bluestore",
      path: variable("ROOK_BLOCK_PATH"),
      canSpanDisks: Boolean(variable("ROOK_METADATA_DEVICE") || variable("ROOK_WAL_DEVICE")),
    };
  });
  if (osds.every(({ format }) => format === "bluestore")) return osds;
  const clusters = await listType<{ spec?: { storage?: Storage } }>(kubectl, "cephclusters.ceph.rook.io");
  return osds.map((osd) => {
    const configs = clusters.flatMap(({ spec }) => configsFor(osd.nodes, spec?.storage));
    // Assume that an LVM OSD has a metadata device, unless encryption explains the LVM. Its Deployment does not name
    // that device, and the OSD keeps using one that was removed from the CephCluster.
    const isOnlyEncrypted =
      configs.some(({ encryptedDevice }) => encryptedDevice === "true") &&
      !configs.some(({ metadataDevice }) => metadataDevice);
    return osd.format === "lvm2-pv" && !isOnlyEncrypted ? { ...osd, canSpanDisks: true } : osd;
  });
}

function configsFor(hosts: readonly string[], { config, nodes, devices }: Storage = {}): Record<string, string>[] {
  const inner = [...(nodes ?? []).filter(({ name = "" }) => hosts.includes(name)), ...(devices ?? [])];
  return [config ?? {}, ...inner.flatMap((each) => configsFor(hosts, each))];
}

export function hasCephLabel(disk: SeenDisk): boolean {
  return disk.volumes.some(({ format }) => format === "bluestore");
}

/**
 * Returns the OSDs that can be on a disk.
 * @param osds of the disk's node
 * @param staying disks that the node keeps
 */
export function possibleOsds(disk: SeenDisk, osds: readonly Osd[], staying: readonly SeenDisk[]): Osd[] {
  // Don't count mapped and logical volumes, which Talos lists as disks, but which can be on this very disk.
  const volumes = staying
    .filter(({ dev_path }) => !/^\/dev\/(rbd|nbd|loop|dm-)/.test(dev_path))
    .flatMap((each) => each.volumes);
  const count = (all: readonly { format: string }[], wanted: string): number =>
    all.filter(({ format }) => format === wanted).length;
  const paths = [disk.dev_path, ...(disk.symlinks ?? [])];
  return osds.filter(
    ({ format, path = "", canSpanDisks }) =>
      (canSpanDisks && (hasNothingKnown(disk) || count(disk.volumes, format) > 0)) ||
      count(osds, format) > count(volumes, format) ||
      (format === "lvm2-pv" && count(disk.volumes, format) > 0 && !isElsewhere(path, disk, staying)) ||
      ((hasCephLabel(disk) || hasNothingKnown(disk)) && paths.includes(path)),
  );
}

/**
 * Returns whether Talos shows an OSD's logical volume on other disks than `disk`. The number of LVM disks can't tell
 * that, because the disk of a purged OSD is still among them.
 * @param path `/dev/<group>/<volume>`
 */
function isElsewhere(path: string, disk: SeenDisk, others: readonly SeenDisk[]): boolean {
  const name = path.replace("/dev/", "").replaceAll("-", "--").replace("/", "-");
  const links = [path, `/dev/mapper/${name}`, `/dev/disk/by-id/dm-name-${name}`];
  const backing = others.find(({ symlinks }) => symlinks?.some((link) => links.includes(link)))?.secondary_disks ?? [];
  return backing.length > 0 && !backing.includes(basename(disk.dev_path));
}
