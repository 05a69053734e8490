/** All patches of a node in order: for all nodes, for the role, for the node, for add-ons, and from the stack file. */

import { talosYaml } from "../../../config/go-yaml.ts";
import { hasOtherCni } from "../../../config/network-plugin.ts";
import { factoryMirror } from "../../../model/factory-mirror.ts";
import type { MachineRequirement, NodePlan } from "../../../model/facts.ts";
import { machinesOf } from "../../infrastructures.ts";
import { bootTimeoutPatch } from "../boot-timeout.ts";
import { commonPatches, registriesPatch } from "../common.ts";
import { containerdPatch, mergeContainerdFiles } from "../containerd.ts";
import { apiServerPatch, certificatesPatch, etcdPatch, managersPatch, schedulingPatch } from "../control-plane.ts";
import { encryptionPatches, partitionPatches, userVolumePatches } from "../disk-volumes.ts";
import { withOlderKeys } from "../forms/fold.ts";
import { keptNodePatches } from "../kept-nodes.ts";
import { nodeObjectPatch } from "../kubelet.ts";
import { bgpDocument } from "../network/bgp.ts";
import { withoutDhcpDomain } from "../network/dhcp-domain.ts";
import { hostnamePatch, interfacesPatch, resolverOf } from "../network/node-network.ts";
import { advertisementsPatch, withoutAutomaticAddresses } from "../network/router-advertisements.ts";
import { withFamilyMask } from "../node-masks.ts";
import { withoutIdleDeletions, withoutRepeats } from "../repeated-settings.ts";
import { featuresPatch, installPatch, selectedDiskPatch, sysctlsPatch, watchdogPatch } from "../system.ts";
import { timeServersOf } from "../time-servers.ts";
import { tokenIssuerPatches } from "../token-issuer.ts";
import type { Patch, PatchContext } from "../types.ts";
import { removeDoubleDeletions } from "./patch-deletions.ts";
import { exemptionLists, removeDoubleEntries, replaceDefaults } from "./patch-lists.ts";
import { isWritten, type PlacedPatch, type Plain, stackPatches, volumePath } from "./stack-patches.ts";

/** Returns a function for the patches of a node, as YAML. Equal patches are only formatted once. */
export function clusterPatches(context: PatchContext): (node: NodePlan, installer: string) => string[] {
  const patchesOf = placedClusterPatches(context);
  const texts = new Map<string, string>();
  return (node, installer) =>
    finalPatches(patchesOf(node, installer), context, node).map(({ content }) => {
      const key = JSON.stringify(content);
      const text = texts.get(key) ?? talosYaml(content);
      texts.set(key, text);
      return text;
    });
}

/** Returns a function for the unmerged patches of a node. Those from the stack file have their paths in it. */
export function placedClusterPatches(context: PatchContext): (node: NodePlan, installer: string) => PlacedPatch[] {
  const { config, requirements } = context;
  const byTimeServers = new Map<string | undefined, Patch[]>();
  const ofControlPlanes = controlPlanePatches(context);
  const common = (node: NodePlan): Patch[] => {
    const servers = timeServersOf(context, node);
    const worker = byTimeServers.get(servers?.join()) ?? clusterWidePatches(context, servers);
    byTimeServers.set(servers?.join(), worker);
    return node.role === "worker" ? worker : [...worker, ...ofControlPlanes];
  };
  const ownPatches = (node: NodePlan, installer: string): Patch[] => [
    ...(node.isKept
      ? keptNodePatches(context, node, installer)
      : [...common(node), ...nodePatches(context, node, installer)]),
    ...tokenIssuerPatches(context, node),
  ];
  return (node, installer) => [
    ...[...ownPatches(node, installer), ...requiredPatches(requirements, node)].map((patch): PlacedPatch => {
      const content = patch as Plain;
      if (content.kind !== "UserVolumeConfig") return { content };
      return { content, path: volumePath(config, node, String(content.name)), isDerived: true };
    }),
    ...stackPatches(config, node),
  ];
}

/** Returns the patches that a node gets. */
export function finalPatches(
  patches: readonly PlacedPatch[],
  context: PatchContext,
  node: NodePlan,
): readonly PlacedPatch[] {
  const merged = withoutDhcpDomain(mergedPatches(patches, context, node.role), context, node);
  return context.acceptsAdvertisements ? merged : withoutAutomaticAddresses(merged, node);
}

/**
 * Merges the user's patches with Orrery's. The user's patches replace the default DNS and NTP servers, and add to
 * containerd's settings. Duplicate list entries are removed, and the size of pod ranges uses the flag of its IP family.
 */
export function mergedPatches(
  patches: readonly PlacedPatch[],
  context: PatchContext,
  role: NodePlan["role"],
): readonly PlacedPatch[] {
  if (!context.config.kept && !patches.some(isWritten)) return patches;
  const older = withoutRepeats(withOlderKeys(withoutIdleDeletions(patches)));
  const merged = context.isFirstForm ? leastMerged(older) : fullyMerged(older, context);
  return role === "worker" ? merged : withFamilyMask(merged, context.facts.addresses.podSubnets);
}

function fullyMerged(patches: readonly PlacedPatch[], { config: { machine } }: PatchContext): readonly PlacedPatch[] {
  const copies = patches.map((patch) => structuredClone(patch));
  if (!machine.dnsServers) replaceDefaults(copies, "machine.network.nameservers");
  if (!machine.ntpServers) replaceDefaults(copies, "machine.time.servers");
  mergeContainerdFiles(copies);
  removeDoubleEntries(copies);
  removeDoubleDeletions(copies);
  return copies;
}

/**
 * Only merges the duplicates that would break a machine, so that the configuration of running machines does not change.
 */
export function leastMerged(patches: readonly PlacedPatch[]): readonly PlacedPatch[] {
  const copies = patches.map((patch) => structuredClone(patch));
  mergeContainerdFiles(copies);
  removeDoubleEntries(copies, [exemptionLists]);
  removeDoubleDeletions(copies);
  return copies;
}

function clusterWidePatches(context: PatchContext, ntpServers: string[] | undefined): Patch[] {
  const { facts, config } = context;
  const { machine } = config;
  const { podSubnets, serviceSubnets } = facts.addresses;
  const { base, optional } = commonPatches({
    addresses: facts.addresses,
    ranges: { podSubnets, serviceSubnets },
    hasOtherCni: hasOtherCni(config),
    resolver: resolverOf(context),
    ntpServers,
    kubelet: { extraConfig: { maxParallelImagePulls: 5, serializeImagePulls: false } },
    registryMirrors: mirrorsOf(context),
    registryCredentials: machine.registryCredentials,
  });
  return [sysctlsPatch(facts), featuresPatch(), containerdPatch(), ...base, ...optional, ...encryptionPatches(context)];
}

function mirrorsOf({ facts, shared, config }: PatchContext): Record<string, string[]> {
  return { ...factoryMirror(facts.release), ...shared.registryMirrors, ...config.machine.registryMirrors };
}

/** Returns the patches of a node that can set mirrors or TLS settings of registries. */
export function registryPatches(context: PatchContext, node: NodePlan): Plain[] {
  const { registryMirrors, registryCredentials } = context.config.machine;
  return [
    { ...registriesPatch(node.isKept ? registryMirrors : mirrorsOf(context), registryCredentials) },
    ...(requiredPatches(context.requirements, node) as Plain[]),
    ...stackPatches(context.config, node).map(({ content }) => content),
  ];
}

function controlPlanePatches(context: PatchContext): Patch[] {
  return present([
    certificatesPatch(context),
    apiServerPatch(context),
    managersPatch(context),
    etcdPatch(context),
    schedulingPatch(context),
  ]);
}

function nodePatches(context: PatchContext, node: NodePlan, installer: string): Patch[] {
  const machine = machinesOf(node).describe(node, context.facts.release);
  const { sysctls } = node.settings;
  return present([
    hostnamePatch(context.facts, node),
    interfacesPatch(context.facts, node, context.deployed?.nodes.get(node.name)),
    machine.systemDisk && !context.isFirstForm
      ? selectedDiskPatch(machine.systemDisk, installer)
      : installPatch(machine, installer),
    nodeObjectPatch(context.facts, node, machine),
    context.acceptsAdvertisements ? undefined : advertisementsPatch(context, node, machine),
    sysctls && { machine: { sysctls } },
    ...partitionPatches(context, node),
    ...userVolumePatches(context, node),
    bootTimeoutPatch(context, node),
    watchdogPatch(node),
    bgpDocument(context.facts, node, machine),
  ]);
}

export function requiredPatches(
  requirements: readonly MachineRequirement[],
  node: { name?: string; role: NodePlan["role"] },
): Patch[] {
  return requirements
    .filter(({ nodes }) => {
      if (typeof nodes === "object") return nodes.name === node.name;
      return nodes === "all" || nodes === node.role;
    })
    .map(({ patch }) => patch);
}

/** Formats patches as YAML. Keys keep their order, so that the text is deterministic. */
export function patchTexts(patches: Patch[]): string[] {
  return patches.map((patch) => talosYaml(patch));
}

function present(patches: (Patch | undefined)[]): Patch[] {
  return patches.filter((patch) => patch !== undefined);
}
