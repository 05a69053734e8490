/** What users and other tools do to a cluster between two commands, and what Orrery must keep of it. */
import { isDeepStrictEqual } from "node:util";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { readRecord, recordType } from "../../../src/lab/kubernetes/helm-record.ts";
import type { Machine } from "../../../src/lab/talos/state.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { type Hands, realCopies } from "../support/by-hand.ts";
import { installByHand, unplannedAddon } from "../support/other-tools.ts";

/** Version of all foreign charts, and size of all foreign disks, by which the invariants find them. */
const foreign = { version: "0.0.1", sizeGiB: 7 };

export const deeds = {
  "Longhorn gets a volume with one replica": (hands) => addVolume(hands, 1, true),
  "Longhorn gets a volume with two replicas": (hands) => addVolume(hands, 2, true),
  "Longhorn gets a detached volume with two replicas": (hands) => addVolume(hands, 2, false),
  "Longhorn evicts lunawk01": async ({ api, settle }) => {
    const node = api.all("nodes.longhorn.io").find(({ metadata }) => metadata.name === "lunawk01");
    if (node) api.apply({ ...node, spec: { ...node.spec, allowScheduling: false, evictionRequested: true } });
    await settle();
  },
  "Helm installs reloader": ({ api }) => install(api, "reloader"),
  "Helm installs cert-manager": ({ api }) => install(api, "cert-manager"),
  "lunawk01 gets a disk": ({ api }) => attachDisk(api, 102021),
  "lunacp02 gets a disk": ({ api }) => attachDisk(api, 102012),
  "the Talos API of lunawk01 refuses connections": ({ api }) => setApiFault(api, /wk01/, "refused"),
  "the Talos API of lunawk02 is unreachable": ({ api }) => setApiFault(api, /wk02/, "unreachable"),
  "the Talos API of lunacp02 has an expired certificate": ({ api }) => setApiFault(api, /cp02/, "expired"),
  "all Talos APIs work again": ({ api }) => setApiFault(api, /./, undefined),
} satisfies Record<string, (hands: Hands) => unknown>;

export type Deed = keyof typeof deeds;

function install(api: ClusterApi, name: string, namespace?: string): void {
  // Longhorn blocks no drain, so only Orrery's guards protect its last replicas.
  const values = { persistence: { defaultClass: false }, defaultSettings: { nodeDrainPolicy: "always-allow" } };
  installByHand(api, unplannedAddon(name, values), { release: name, namespace, version: foreign.version });
}

async function addVolume({ api, settle }: Hands, replicas: number, isAttached: boolean): Promise<void> {
  if (!api.list("replicas.longhorn.io")) install(api, "longhorn", "storage");
  const name = `${isAttached ? "attached" : "detached"}-${replicas}`;
  const metadata = { name: "data", namespace: name };
  const storage = { provisioner: "driver.longhorn.io", parameters: { numberOfReplicas: String(replicas) } };
  api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  api.apply({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name }, ...storage });
  api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { storageClassName: name } });
  if (isAttached) api.apply({ apiVersion: "apps/v1", kind: "Deployment", metadata });
  await settle();
  if (realCopies(api.world.state)[`${name}/data`]?.length !== replicas) throw new Error(`${name}/data lacks replicas`);
}

function attachDisk({ world }: ClusterApi, vmId: number): void {
  const vm = world.state.parts.proxmox?.vms[vmId];
  if (!vm?.volumes.scsi0 || vm.volumes.scsi5) return;
  const disks = vm.config.disks as object[];
  disks.push({ ...disks[0], interface: "scsi5", size: foreign.sizeGiB });
  vm.volumes.scsi5 = { storage: vm.volumes.scsi0.storage, sizeGiB: foreign.sizeGiB };
  world.touch();
}

function setApiFault({ world }: ClusterApi, node: RegExp, fault: Machine["apiFault"]): void {
  for (const machine of Object.values(world.state.parts.talos?.machines ?? {})) {
    if (node.test(machine.active?.nodeName ?? "")) machine.apiFault = fault;
  }
  world.touch();
}

/** Returns what a step has destroyed or taken over. */
export function harmToOthers(before: WorldState, after: WorldState): string[] {
  return [lastCopies, takenReleases, detachedDisks, undrainedNodes].flatMap((check) => check(before, after));
}

function lastCopies(before: WorldState, after: WorldState): string[] {
  const left = realCopies(after);
  return Object.entries(realCopies(before)).flatMap(([claim, copies]) =>
    copies.length > 0 && left[claim]?.length === 0 ? `the volume of ${claim} lost its last copy` : [],
  );
}

function takenReleases(before: WorldState, after: WorldState): string[] {
  const recordsIn = ({ parts }: WorldState) =>
    Object.values(parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .filter(({ type }) => type === recordType);
  return recordsIn(before).flatMap((record) => {
    if (readRecord(record).chart.version !== foreign.version) return [];
    const name = record.metadata.labels?.name;
    const now = recordsIn(after).filter(({ metadata }) => metadata.labels?.name === name);
    return isDeepStrictEqual(now, [record]) ? [] : `the foreign Helm release ${name} was changed`;
  });
}

function detachedDisks(before: WorldState, after: WorldState): string[] {
  const hasDisk = ({ parts }: WorldState, vmId: number) =>
    (parts.proxmox?.vms[vmId]?.config.disks as { size: number }[] | undefined)?.some(
      ({ size }) => size === foreign.sizeGiB,
    );
  return Object.values(after.parts.proxmox?.vms ?? {}).flatMap(({ vmId }) =>
    hasDisk(before, vmId) && !hasDisk(after, vmId) ? `VM ${vmId} lost the disk that a user has attached` : [],
  );
}

/** A node without a Talos API still runs its pods. */
function undrainedNodes(before: WorldState, after: WorldState): string[] {
  const records = after.records.slice(before.records.length);
  return Object.values(before.parts.talos?.machines ?? {}).flatMap(({ active, apiFault, phase }) => {
    const first = records.find(
      ({ kind, subject }) => subject === active?.nodeName && /^node\.(drain|delete)$/.test(kind),
    );
    const isHarmed = apiFault && phase === "running" && first?.kind === "node.delete";
    return isHarmed ? `${first.subject} was deleted without a drain while its kubelet ran` : [];
  });
}
