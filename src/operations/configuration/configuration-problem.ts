/** Checks whether a running node can safely get a changed machine configuration. */
import { cli, needsRealCluster, settingsPlace } from "../../config/command-name.ts";
import { observe } from "../../model/observation.ts";
import { stackedVlanProblem } from "../../talos/config/checks/link-selectors.ts";
import { systemMountProblem } from "../../talos/config/checks/system-mounts.ts";
import { isEphemeralUnlimited, volumesOnSystemDisk } from "../../talos/config/checks/volumes.ts";
import { documentsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { documentId, listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { movableVolumes, ownPartitions } from "../../talos/nodes/system-partitions.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { smallerQuotaProblem } from "../etcd/smaller-quota.ts";
import { newVolumeProblem } from "../observed/storage/volume-disks.ts";
import { advertisementProblem } from "./advertisement-problem.ts";
import { lostKeyProblem } from "./encryption-keys.ts";
import { endpointNameProblem } from "./endpoint-name.ts";
import { etcdDiskProblem } from "./etcd-disk.ts";
import { hostNameProblem, takenAddressProblem } from "./host-name.ts";
import { rangeProblem } from "./subnet-changes.ts";
import { growthProblem } from "./volume-growth.ts";

/** Returns why a running node cannot get a configuration; undefined if it can. */
export async function configurationProblem(
  node: GateNode,
  running: string,
  next: string,
  { nodes, isNew, allowsPluginChange }: RunningCluster,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const own =
    takenAddressProblem(node, running, nodes) ??
    encryptionProblem(running, next) ??
    lostKeyProblem(running, next) ??
    hostNameProblem(node.name, running, next) ??
    userVolumeProblem(running, next, node.address) ??
    systemDiskProblem(running, next) ??
    partitionProblem(running, next) ??
    systemMountProblem(mainDocumentOf(running), mainDocumentOf(next), node.role) ??
    stackedVlanProblem(documentsOf(running), documentsOf(next)) ??
    (node.role === "worker" || isNew || allowsPluginChange ? undefined : networkPluginProblem(running, next)) ??
    (await etcdDiskProblem(node, running, next, talosctl)) ??
    (await growthProblem(node, running, next, talosctl)) ??
    (await newVolumeProblem(node, running, next, talosctl)) ??
    (await endpointNameProblem(node, running, next)) ??
    (await linkProblem(node, running, next, talosctl)) ??
    (isNew ? undefined : await smallerQuotaProblem(node, running, next, talosctl)) ??
    (await advertisementProblem(node, running, next, talosctl));
  const ranges = rangeProblem(running, next);
  if (own || !ranges) return own;
  // Allow changed pod and service ranges if the (other) control plane nodes already have them. This corrects a node
  // that has joined with different ranges.
  const others = controlPlanesOf(nodes).filter(({ name }) => name !== node.name);
  const answers = others.map((other) => observe(() => talosctl.machineConfiguration(other, { timeoutSeconds: 10 })));
  const known = (await Promise.all(answers)).flatMap((each) => (each.isKnown ? each.value : []));
  return known.length > 0 && known.every((other) => !rangeProblem(other, next)) ? undefined : ranges;
}

/**
 * Rejects changes of disk encryption that would break a running node. Talos accepts them immediately, but only encrypts
 * empty partitions: after its next reboot, the node finds a file system instead of an encrypted volume, and does not
 * start.
 * Source: github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/block/internal/volumes/encrypt.go
 * (`HandleEncryptionWithHandler`) and format.go.
 * @returns undefined if both configurations encrypt the same volumes
 */
export function encryptionProblem(running: string, next: string): string | undefined {
  const [before, after] = [encryptedVolumes(running), encryptedVolumes(next)];
  const changed = [...before.keys()].filter((name) => after.has(name) && before.get(name) !== after.get(name));
  if (changed.length === 0) return undefined;
  return (
    `Talos encrypts only empty partitions, so the encryption of ${changed.join(" and ")} cannot change; ` +
    "revert `machine.diskEncryption`, or reset one node at a time: docs/troubleshooting.md, Disk encryption"
  );
}

/** Returns whether each volume of a configuration is encrypted, including system volumes without a document. */
function encryptedVolumes(configuration: string): Map<string, boolean> {
  const volumes = new Map([
    ["STATE", false],
    ["EPHEMERAL", false],
  ]);
  for (const { kind, name, encryption, machine } of documentsOf(configuration)) {
    // Older form of the same setting, which patches can contain.
    const { systemDiskEncryption = {} } = (machine ?? {}) as { systemDiskEncryption?: object };
    for (const partition of Object.keys(systemDiskEncryption)) volumes.set(partition.toUpperCase(), true);
    if (kind === "VolumeConfig" || kind === "UserVolumeConfig") {
      volumes.set(String(name), encryption !== undefined || volumes.get(String(name)) === true);
    }
  }
  return volumes;
}

/**
 * Rejects the removal of a user volume, or another name, type or file system. Talos keeps its data but no longer mounts
 * it, and pods would start with an empty folder in its place.
 * Source: github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/block/internal/volumes/format.go
 * ("filesystem type mismatch").
 */
export function userVolumeProblem(running: string, next: string, address = "<address>"): string | undefined {
  const [before, after] = [userVolumes(running), userVolumes(next)];
  const missing = before.find((name) => !after.includes(name));
  if (missing === undefined) return undefined;
  return (
    `pods would find an empty folder instead of the data in the user volume ${missing}; restore the volume in ${settingsPlace()}, ` +
    `or, if its data is not needed, first delete its UserVolumeConfig with \`${needsRealCluster(`${cli("talosctl")} -n ${address} edit machineconfig`)}\`, ` +
    "and then its partition: docs/volumes.md#move-or-shrink-a-volume"
  );
}

function userVolumes(configuration: string): string[] {
  return documentsOf(configuration).flatMap(({ kind, name, filesystem, volumeType = "partition" }) => {
    const traits = [settingAt(filesystem, "type") ?? "xfs", ...(volumeType === "partition" ? [] : [volumeType])];
    return kind === "UserVolumeConfig" ? `${name} (${traits.join(", ")})` : [];
  });
}

/** Rejects a new volume on a system disk that EPHEMERAL has filled. Talos never shrinks a partition. */
export function systemDiskProblem(running: string, next: string): string | undefined {
  const [before, after] = [documentsOf(running), documentsOf(next)];
  const added = volumesOnSystemDisk(after).find(
    (volume) => !before.some((old) => documentId(old) === documentId(volume)),
  );
  if (!added || !isEphemeralUnlimited(before)) return undefined;
  return (
    `EPHEMERAL already fills the system disk and cannot shrink, so the volume ${added.name} would get no space; ` +
    "put the volume on another disk, or set the size of EPHEMERAL and replace the node before you add the volume"
  );
}

/**
 * Rejects moving a folder of Talos into its own partition or back. Talos does not move the data, and accepts a
 * configuration without the volume's document: etcd would then start with an empty folder.
 * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/config/types/block/volume_config.go (`RuntimeValidate`).
 */
function partitionProblem(running: string, next: string): string | undefined {
  const [before, after] = [ownPartitions(documentsOf(running)), ownPartitions(documentsOf(next))];
  const moved = movableVolumes.find((label) => before.includes(label) !== after.includes(label));
  if (moved === undefined) return undefined;
  return (
    `Talos cannot move the volume ${moved} of an installed node ${after.includes(moved) ? "to" : "from"} its own partition; ` +
    "revert the patch with its VolumeConfig, or replace the node"
  );
}

interface Link {
  interface?: string;
  deviceSelector?: { hardwareAddr?: string };
  addresses?: string[];
  dhcp?: boolean;
  vlans?: Link[];
  bond?: object;
  bridge?: object;
}

/**
 * Rejects a network interface that the machine does not have, or that becomes a port of a bond or a bridge. Only its
 * console could bring the node back.
 * @param running configuration; empty for a new machine
 */
export async function linkProblem(
  { address, nextAddress = address, leasedAddress, maintenanceAddress }: GateNode,
  running: string,
  next: string,
  talosctl: Pick<Talosctl, "links">,
): Promise<string | undefined> {
  // A node that is stuck at its `maintenanceAddress` runs a configuration that matches none of its ports, so the
  // running configuration is ignored.
  const isDisplaced = nextAddress !== address && maintenanceAddress === address;
  const [before, after] = [isDisplaced ? undefined : linkWith(address, running), linkWith(nextAddress, next)];
  const wanted = selectedBy(after);
  const isNew = after?.bond ?? after?.bridge ?? documentsOf(next).find(({ name }) => name === wanted);
  if (wanted === undefined || isNew) return undefined;
  const isSame = wanted === selectedBy(before);
  const known = portsIn(running, before).map(({ port }) => port);
  const added = portsIn(next, after).filter(({ port }) => !isSame || !known.includes(port));
  if (isSame && added.length === 0) return undefined;
  const links = await talosctl.links({
    name: "",
    address: running ? address : (maintenanceAddress ?? address),
    leasedAddress,
  });
  const own = links.filter((link) => link.includes(wanted)).flat();
  const taken = added.find(({ port }) => own.includes(port));
  if (taken) {
    return `its addresses are on ${taken.port}, which would become a port of ${taken.parent}, so it would no longer be reachable; set \`interface: ${taken.parent}\` in its entry of \`metal\``;
  }
  if (own.length > 0 || isSame) return undefined;
  return `it has no network interface ${wanted} and would no longer be reachable; available: ${links.map((link) => link.join(" ")).join(", ")}`;
}

/**
 * Returns the named ports of bonds and bridges.
 * @param link the interface with the node's addresses. If only its VLANs have addresses, bridges are skipped, because
 * VLANs still work on a bridge port
 */
function portsIn(configuration: string, link: Link | undefined): { port: string; parent: unknown }[] {
  const kinds = link?.vlans?.length && !link.addresses?.length ? ["bond"] : ["bond", "bridge"];
  return documentsOf(configuration).flatMap((document) =>
    kinds.flatMap((kind) => {
      if (String(document.kind).toLowerCase() === `${kind}config`) {
        return listAt<string>(document, "links").map((port) => ({ port, parent: document.name }));
      }
      return listAt(document, "machine.network.interfaces").flatMap((each) =>
        listAt<string>(each, `${kind}.interfaces`).map((port) => ({ port, parent: each.interface })),
      );
    }),
  );
}

function selectedBy(link: Link | undefined): string | undefined {
  return link?.interface ?? link?.deviceSelector?.hardwareAddr?.toLowerCase();
}

function linkWith(address: string, configuration: string): Link | undefined {
  const { network }: { network?: { interfaces?: Link[] } } = mainDocumentOf(configuration).machine ?? {};
  const find = (has: (link: Link) => boolean | undefined) =>
    network?.interfaces?.find((link) => [link, ...(link.vlans ?? [])].some(has));
  return find(({ addresses }) => addresses?.some((each) => each.startsWith(`${address}/`))) ?? find(({ dhcp }) => dhcp);
}

/**
 * Rejects another network plugin, or a change of whether kube-proxy runs. A control plane would apply the new manifests
 * under running pods, and the next upgrade of Kubernetes can delete the old ones.
 */
function networkPluginProblem(running: string, next: string): string | undefined {
  const [before, after] = [running, next].map((text) => {
    const at = (path: string) => settingAt(mainDocumentOf(text), path);
    return `cni \`${at("cluster.network.cni.name") ?? "flannel"}\` ${at("cluster.proxy.disabled") ? "without" : "with"} kube-proxy`;
  });
  if (before === after) return undefined;
  return (
    `the network plugin would change under running pods, from ${before} to ${after}; restore \`provided\` and the ` +
    "patches for `cluster.network.cni` and `cluster.proxy`, or set `allowNetworkPluginChange: true`"
  );
}
