/**
 * Patches for imported nodes that keep their own configuration (`kept` in the stack file). They only get what the stack
 * file sets, and none of Orrery's defaults.
 */
import type { ClusterConfig } from "../../config/index.ts";
import type { AddressPlan, NodePlan } from "../../model/facts.ts";
import { bootTimeoutPatch } from "./boot-timeout.ts";
import { registriesPatch } from "./common.ts";
import { oidcArguments } from "./control-plane.ts";
import { encryptionPatches, userVolumePatches } from "./disk-volumes.ts";
import { nodeMetadataPatch } from "./kubelet.ts";
import { keptEntryOf } from "./patches/stack-patches.ts";
import { watchdogPatch } from "./system.ts";
import type { MachinePatch, Patch, PatchContext } from "./types.ts";

type MachineKeys = Partial<ClusterConfig["machine"]>;
type Ranges = Pick<AddressPlan, "podSubnets" | "serviceSubnets">;

export function keptNodePatches(context: PatchContext, node: NodePlan, installer: string): Patch[] {
  const { config, facts } = context;
  const { labels, annotations, sysctls } = node.settings;
  const image = keptInstaller(config, node.name, installer);
  return [
    ...requestedPatches(config.machine, facts.addresses, node.role, image),
    ...encryptionPatches(context),
    (labels ?? annotations ?? node.settings.taints) && nodeMetadataPatch(node, labels ?? {}, annotations ?? {}),
    sysctls && { machine: { sysctls } },
    ...userVolumePatches(context, node),
    bootTimeoutPatch(context, node),
    watchdogPatch(node),
  ].filter((patch) => patch !== undefined);
}

/** Returns the installer that an imported node came with, until Orrery's `installer` changes, as in an upgrade. */
export function keptInstaller(config: ClusterConfig | undefined, node: string, installer: string): string {
  const own = config && keptEntryOf(config, node)?.installer;
  return own?.insteadOf === installer.replace(/@sha256:\w+$/, "") ? own.image : installer;
}

/**
 * Returns the patches for the installer, the ranges, and for the keys of `machine` that have a value. The defaults in
 * `orrery:shared` do not apply.
 */
export function requestedPatches(
  machine: MachineKeys,
  ranges: Ranges,
  role: NodePlan["role"],
  image: string,
): MachinePatch[] {
  const { dnsServers, searchDomains = [], ntpServers, registryMirrors = {}, registryCredentials } = machine;
  const { podSubnets, serviceSubnets } = ranges;
  return [
    { machine: { install: { image } }, cluster: { network: { podSubnets, serviceSubnets } } },
    dnsServers && { machine: { network: { nameservers: dnsServers } } },
    searchDomains.length > 0 && { machine: { network: { searchDomains } } },
    ntpServers && { machine: { time: { servers: ntpServers } } },
    registriesPatch(registryMirrors, registryCredentials),
    ...(role === "controlplane" ? controlPlaneKeys(machine, ranges) : []),
  ].filter((patch) => typeof patch === "object");
}

function controlPlaneKeys(machine: MachineKeys, { podSubnets }: Ranges): (MachinePatch | false | undefined)[] {
  const { certificateNames: certSANs = [], oidc, auditPolicy } = machine;
  const hasIpv6 = podSubnets.some((cidr) => cidr.includes(":"));
  const bind = { extraArgs: { "bind-address": hasIpv6 ? "::" : "0.0.0.0" } };
  const metrics = { "listen-metrics-urls": `http://${hasIpv6 ? "[::]" : "0.0.0.0"}:2381` };
  return [
    certSANs.length > 0 && { machine: { certSANs }, cluster: { apiServer: { certSANs } } },
    oidc && { cluster: { apiServer: { extraArgs: oidcArguments(oidc) } } },
    auditPolicy && { cluster: { apiServer: { auditPolicy } } },
    machine.exposeControlPlaneMetrics && { cluster: { controllerManager: bind, scheduler: { ...bind } } },
    machine.etcdMetrics && { cluster: { etcd: { extraArgs: metrics } } },
    machine.scheduleOnControlPlanes && { cluster: { allowSchedulingOnControlPlanes: true } },
  ];
}
