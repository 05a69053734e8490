/** Finds the clusters that use the stack `shared`: they boot its images and use its SDN zone. */

import * as pulumi from "@pulumi/pulumi";
import { storedSdn } from "../../../../components/network/stored-sdn.ts";
import { deployCommand } from "../../../config/command-name.ts";
import type { ClusterConfig, SharedConfig, StackFiles } from "../../../config/index.ts";
import { describeSetting } from "../../../model/answers.ts";
import { type Finding, finding, refusals } from "../../../model/findings.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { blindSpot, mediaIn, readReferences } from "../../../proxmox/guest-references.ts";
import { filesInDrivesOf } from "../../../proxmox/vms/vm-drive.ts";
import { sharedStack } from "../../names.ts";
import { type Guest, nodesWithVms, vmsOf, wrongBackendHint } from "../../plan/guards/proxmox/vm-id-conflicts.ts";
import type { ConnectedGroup, ProxmoxGroups } from "../../proxmox-groups.ts";
import { deployedIn, isEmpty } from "../../read/deployed.ts";
import { listGuests } from "../../read/guests.ts";
import { readStateOf } from "../../read/read-state.ts";
import { canKeepRelease } from "../../shared/images.ts";
import { ownVmsIn } from "./own-vms.ts";

type Clusters = Record<string, ClusterConfig>;

export interface Proxmox {
  groups: readonly ConnectedGroup[];
  api: Client;
}

const fileTypes: string[] = [types.uploadedFile, types.downloadedFile];

/**
 * Refuses the first `up` of `shared` while VMs of a cluster exist, because the real state of `shared` must then be
 * elsewhere. Destroying the new stack later would delete the network and images that these VMs use.
 * @param stacks all cluster stacks with a file. If a program defines a cluster, its VMs are found by the stack's name
 */
export async function checkForeignVms(
  clusters: Clusters,
  stacks: readonly string[],
  proxmox: Proxmox,
): Promise<Finding[]> {
  if (stacks.length === 0) return [];
  const guests = await listGuests(proxmox.groups);
  const others = guests.filter(({ tags = [] }) => tags.some((tag) => stacks.includes(tag) && !(tag in clusters)));
  const names = [
    ...Object.entries(clusters).flatMap(([stack, config]) => nodesWithVms(config, config.name ?? stack, guests)),
    ...(await ownVmsIn(others, proxmox.api)),
  ];
  if (names.length === 0) return [];
  return refusals(
    `VMs of clusters exist (${names.join(", ")}), but the state of stack "${sharedStack}" is empty: wrong backend? ${wrongBackendHint()}`,
  );
}

/**
 * Rejects changes that take away the network or the boot image of VMs: another zone, or the removal of their host.
 * Sources: github.com/proxmox/pve-network, src/PVE/Network/SDN/Zones.pm (`generate_etc_network_config`): other hosts
 * have no bridges of the zone. github.com/proxmox/qemu-server: a VM does not start without the image in its drive.
 */
export async function checkLostResources(
  state: StoredResources,
  { clusters, shared }: StackFiles,
  proxmox: Proxmox,
  stacks: readonly string[],
): Promise<Finding[]> {
  const { hosts, storages } = shared.proxmox;
  const { zone } = storedSdn(state);
  const isRenamed = zone !== undefined && zone.id !== shared.sdn?.zone;
  const images = [...state]
    .filter(({ type, outputs }) => fileTypes.includes(type) && !hosts[String(outputs.nodeName)])
    .filter(({ outputs }) => storages[String(outputs.datastoreId)]?.shared === false);
  // A removed host is often dead. If a VM's CD drive can't be read, its cluster's state says which image is in it.
  const used =
    images.length > 0 ? (await filesInDrives(clusters, proxmox, await statesOfPrograms(clusters, stacks))).files : [];
  const losses = {
    network: (zone?.values.nodes?.split(",") ?? []).filter((host) => isRenamed || !hosts[host]),
    "boot image": images
      .filter(({ outputs }) => used.some((file) => file.startsWith(`${outputs.datastoreId}:`)))
      .map(({ outputs }) => String(outputs.nodeName)),
  };
  for (const [what, removed] of Object.entries(losses)) {
    if (removed.length === 0) continue;
    const guests = (await listGuests(proxmox.groups)).filter(({ host }) => removed.includes(host));
    const users = Object.entries(clusters)
      .filter(([, { network }]) => what !== "network" || network.mode === "sdn")
      .map(([stack, config]) => ({ stack, names: nodesWithVms(config, config.name ?? stack, guests) }))
      .filter(({ names }) => names.length > 0);
    // A cluster without a stack file may use the zone, so its VMs count too. That is not needed for a renamed zone,
    // because Proxmox VE itself refuses to delete a zone that has VNets.
    const known = Object.entries(clusters).flatMap(([stack, config]) => namesOf(stack, config));
    const unknown = what === "network" && isRenamed ? [] : await unknownVmsIn(guests, known, proxmox);
    if (unknown.length > 0) users.push({ stack: "<stack>", names: unknown });
    if (users.length === 0) continue;
    const names = users.flatMap((user) => user.names).join(", ");
    const commands = users.map(({ stack }) => deployCommand(stack)).join(", ");
    const hint =
      what === "network" && isRenamed
        ? `restore ${describeSetting("sdn.zone", zone.id)}`
        : `deploy their clusters first, which moves them: ${commands}`;
    return refusals(`VMs on ${[...new Set(removed)].join(", ")} would lose their ${what} (${names}); ${hint}`);
  }
  return [];
}

/**
 * Refuses to remove a group of hosts (with its own API endpoint), and so its images and firewall, while clusters have
 * VMs there.
 */
export async function checkUsedGroups(
  { clusters, shared }: StackFiles,
  { former }: ProxmoxGroups,
  stacks: readonly string[],
): Promise<Finding[]> {
  const removed = former.flatMap(({ api }) => api.hosts).filter((host) => !shared.proxmox.hosts[host]);
  if (removed.length === 0) return [];
  const states = await Promise.all(Object.keys(clusters).map(readStateOf));
  const unread: string[] = [];
  for (const state of [...states, ...(await statesOfPrograms(clusters, stacks, (stack) => unread.push(stack)))]) {
    const vms = vmsOf(deployedIn(state)).filter(({ host }) => removed.includes(host));
    if (vms.length === 0) continue;
    return refusals(
      `${vms[0]?.host} is no longer in proxmox.hosts, but still has the VMs of ${vms.map(({ name }) => name).join(", ")}; add it again until these nodes are removed`,
    );
  }
  // Only warn about unreadable states. The user could not resolve a refusal if the stack is unrelated, and is encrypted
  // with other keys.
  return unread
    .sort()
    .map((stack) =>
      finding.warning(
        `cannot read the state of stack "${stack}" to check for VMs on ${removed.join(", ")}; if it has any, keep their hosts in proxmox.hosts, or they lose their boot images and the data center's firewall`,
      ),
    );
}

/**
 * Reads the states of stacks without a cluster in their file, because a program can define one. An unreadable state
 * counts as empty, because the stack can be unrelated, and encrypted with another key.
 * @param stacks all cluster stacks with a file
 */
function statesOfPrograms(
  clusters: Clusters,
  stacks: readonly string[],
  onUnread?: (stack: string) => void,
): Promise<StoredResources[]> {
  const others = stacks.filter((stack) => !(stack in clusters));
  return Promise.all(
    others.map(async (stack) => {
      const state = await observe(() => readStateOf(stack));
      if (!state.isKnown) onUnread?.(stack);
      return state.isKnown ? state.value : StoredResources.none;
    }),
  );
}

/** Returns why the stack cannot be destroyed; undefined if it can. */
export async function problemOfUsers(clusters: Clusters, proxmox: Proxmox): Promise<string | undefined> {
  const { users, unknownVms } = await findUsers(clusters, proxmox);
  if (unknownVms.length > 0) users.push(`clusters without a stack file (VMs ${unknownVms.join(", ")})`);
  if (users.length === 0) return undefined;
  const files =
    unknownVms.length > 0 ? "restore the missing stack files unless a program defines their clusters, then " : "";
  const leftover = unknownVms.length > 0 ? "; to keep a VM whose cluster is gone, remove its tag `talos`" : "";
  return `stack "${sharedStack}" is used by ${users.join(", ")}; ${files}destroy these clusters first${leftover}`;
}

/** Keeps the boot images of former releases if the VMs of an unknown cluster may have them in their CD drives. */
export async function keepUnknownImages(
  { shared, clusters }: StackFiles,
  proxmox: Proxmox,
  stacks: readonly string[],
): Promise<SharedConfig> {
  if (shared.retiredImages !== "remove") return shared;
  const ofPrograms = (await statesOfPrograms(clusters, stacks))
    .map(deployedIn)
    .flatMap(({ clusterNames, downstream }) => [...clusterNames, ...(downstream?.keys() ?? [])]);
  const { unknownVms } = await findUsers(clusters, proxmox, ofPrograms);
  if (unknownVms.length === 0) return keepUnreadImages(shared, proxmox);
  pulumi.log.warn(
    `boot images of former releases are kept, because VMs of clusters without a stack file can need them to start (${unknownVms.join(", ")}); to delete the images, restore the missing stack files first; if a program defines a cluster, its file only needs the line \`config: {}\``,
  );
  return { ...shared, retiredImages: "keep" };
}

/** Also keeps the former boot images if a VM cannot be read, because it can have one in its CD drive. */
async function keepUnreadImages(shared: SharedConfig, { api }: Proxmox): Promise<SharedConfig> {
  const unknown = await readReferences(api, mediaIn, ({ isVm }) => isVm).then(blindSpot, messageOf);
  if (!unknown) return shared;
  pulumi.log.warn(`boot images of former releases are kept, because ${unknown}`);
  return { ...shared, retiredImages: "keep" };
}

/** Finds deployed clusters, and the VMs of those without a stack file. @param known names of further clusters */
async function findUsers(clusters: Clusters, proxmox: Proxmox, known: readonly string[] = []) {
  const stacks = Object.keys(clusters).sort();
  const [guests, ...states] = await Promise.all([listGuests(proxmox.groups), ...stacks.map(readStateOf)]);
  const users = stacks.filter((_, index) => !isEmpty(states[index] ?? StoredResources.none));
  const names = users.flatMap((stack) => namesOf(stack, clusters[stack]));
  return { users, unknownVms: await unknownVmsIn(guests, [...names, ...known], proxmox) };
}

/** The names of a cluster and its downstream clusters are tags of their VMs. */
function namesOf(stack: string, config?: ClusterConfig): string[] {
  return [config?.name ?? stack, ...Object.keys(config?.downstream?.clusters ?? {})];
}

/** Returns the VMs of Orrery that belong to none of the known clusters. */
function unknownVmsIn(guests: readonly Guest[], known: readonly string[], { api }: Proxmox): Promise<string[]> {
  const others = guests.filter(({ tags = [] }) => !tags.some((tag) => known.includes(tag)));
  return ownVmsIn(others, api);
}

/**
 * Returns the boot images in drives, and those that new and replaced VMs need while their cluster postpones an upgrade.
 * If a drive cannot be read, any image can be needed, so it warns and returns undefined.
 */
export async function neededFiles(
  clusters: Clusters,
  proxmox: Proxmox,
  stacks: readonly string[],
): Promise<string[] | undefined> {
  const waiting = Object.entries(clusters).filter(([, config]) => canKeepRelease(config));
  const states = await Promise.all(waiting.map(([stack]) => readStateOf(stack)));
  // Include all clusters that a program defines, because only that program knows whether they postpone an upgrade.
  const ofPrograms = await statesOfPrograms(clusters, stacks);
  const kept = [...states, ...ofPrograms].flatMap((state) =>
    Object.values(deployedIn(state).release?.published?.fileIds ?? {}),
  );
  const { files, isComplete } = await filesInDrives(clusters, proxmox, ofPrograms);
  if (isComplete) return [...kept, ...files];
  pulumi.log.warn("boot images of former releases are kept, because the CD drive of a VM cannot be read");
  return undefined;
}

async function filesInDrives(
  clusters: Clusters,
  { api }: Proxmox,
  others: readonly StoredResources[],
): ReturnType<typeof filesInDrivesOf> {
  const states = await Promise.all(Object.keys(clusters).map(readStateOf));
  const resources = [...states, ...others].flatMap((state) => Array.from(state, ({ outputs }) => outputs));
  return filesInDrivesOf(resources, api);
}
