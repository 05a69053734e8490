/** All patches of a node in order: for all nodes, for the role, for the node, for add-ons, and from the stack file. */
import { stringify } from "yaml";
import type { MachineRequirement, NodePlan } from "../../facts/facts.ts";
import { machinesOf } from "../infrastructures.ts";
import { bgpDocument } from "./bgp.ts";
import { commonPatches } from "./common.ts";
import { apiServerPatch, certificatesPatch, etcdPatch, managersPatch, schedulingPatch } from "./control-plane.ts";
import { encryptionPatches, userVolumePatches } from "./disk-volumes.ts";
import { nodeObjectPatch } from "./kubelet.ts";
import { hostnamePatch, interfacesPatch, resolverOf } from "./node-network.ts";
import { containerdPatch, featuresPatch, installPatch, sysctlsPatch, watchdogPatch } from "./system.ts";
import type { Patch, PatchContext } from "./types.ts";

/** Returns a function for the patches of a node, as YAML. Common patches are only formatted once. */
export function clusterPatches(context: PatchContext): (node: NodePlan, installer: string) => string[] {
  const common = {
    controlplane: patchTexts([...clusterWidePatches(context), ...controlPlanePatches(context)]),
    worker: patchTexts(clusterWidePatches(context)),
  };
  const free = {
    controlplane: patchTexts([...context.config.machine.patches, ...context.config.machine.controlPlanePatches]),
    worker: patchTexts([...context.config.machine.patches, ...context.config.machine.workerPatches]),
  };
  return (node, installer) => [
    ...common[node.role],
    ...patchTexts(nodePatches(context, node, installer)),
    ...patchTexts(requiredPatches(context.requirements, node)),
    ...free[node.role],
    ...patchTexts(node.settings.patches ?? []),
  ];
}

function clusterWidePatches(context: PatchContext): Patch[] {
  const { facts, shared, config } = context;
  const { machine } = config;
  const { podSubnets, serviceSubnets } = facts.addresses;
  const { base, optional } = commonPatches({
    addresses: facts.addresses,
    ranges: { podSubnets, serviceSubnets },
    resolver: resolverOf(context),
    ntpServers: machine.ntpServers ?? shared.ntpServers,
    kubelet: { extraConfig: { maxParallelImagePulls: 5, serializeImagePulls: false } },
    registryMirrors: { ...shared.registryMirrors, ...machine.registryMirrors },
    registryCredentials: machine.registryCredentials,
  });
  return [sysctlsPatch(facts), featuresPatch(), containerdPatch(), ...base, ...optional, ...encryptionPatches(context)];
}

export function controlPlanePatches(context: PatchContext): Patch[] {
  return present([
    certificatesPatch(context),
    apiServerPatch(context),
    managersPatch(context),
    etcdPatch(context),
    schedulingPatch(context),
  ]);
}

export function nodePatches(context: PatchContext, node: NodePlan, installer: string): Patch[] {
  const machine = machinesOf(node).describe(node, context.facts.release);
  const { sysctls } = node.settings;
  return present([
    hostnamePatch(context.facts, node),
    interfacesPatch(context.facts, node, context.deployed?.nodes.get(node.name)),
    installPatch(machine, installer),
    nodeObjectPatch(context.facts, node, machine),
    sysctls && { machine: { sysctls } },
    ...userVolumePatches(context, node),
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
  return patches.map((patch) => stringify(patch, { lineWidth: 0 }));
}

function present(patches: (Patch | undefined)[]): Patch[] {
  return patches.filter((patch) => patch !== undefined);
}
