/**
 * Talos in the VMs of Cluster API. Only VMs on Proxmox VE have it; the others are nodes after a fixed time.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/taloscontrolplane_controller.go
 * (bootstraps once), controllers/etcd.go (`auditEtcd`); github.com/kubernetes-sigs/cluster-api-ipam-provider-in-cluster:
 * internal/poolutil/pool.go (the lowest address that no object has).
 */
import { compareVersions } from "../../../config/compatibility.ts";
import type { BootstrapConfig } from "../../../model/downstream-talos.ts";
import { nthAddress, parseRange } from "../../../model/ranges.ts";
import { hasDocuments } from "../../../talos/config/forms/versions.ts";
import type { Guests } from "../../talos/guests.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { downstreamKey } from "../cluster-keys.ts";
import type { MachineState } from "../state.ts";
import type { Context, MachineGroup } from "./context.ts";
import { bundleOf, writeKubeconfig } from "./credentials.ts";
import type { Hypervisor } from "./hypervisor.ts";

export function clusterNameOf({ cluster }: Pick<MachineState, "cluster">): string {
  return cluster.split("/").at(-1) ?? "";
}

/** Returns the key of a machine's cluster in the lab. */
export function clusterKeyOf({ id }: Context, machine: Pick<MachineState, "cluster">): string {
  return downstreamKey(id, clusterNameOf(machine));
}

/** Returns the user data of a new machine. @throws Error if Talos rejects a patch */
export function userDataOf(
  { api }: Context,
  guests: Guests,
  hostname: string,
  group: MachineGroup,
  { spec: { controlPlaneEndpoint } }: KubernetesObject,
): string {
  const { metadata, spec } = group.object;
  const cluster = api.state.objects[group.cluster] as KubernetesObject;
  const template = `TalosConfigTemplate.bootstrap.cluster.x-k8s.io/${metadata.namespace}/${spec.template?.spec.bootstrap.configRef.name}`;
  const config: Yaml = spec.controlPlaneConfig?.controlplane ?? api.state.objects[template]?.spec.template.spec;
  if (!config) throw new Error("waiting for its TalosConfigTemplate");
  requireOneForm(api, config);
  const { pods, services } = cluster.spec.clusterNetwork;
  const network = { podSubnets: pods.cidrBlocks, serviceSubnets: services.cidrBlocks };
  const text = guests.configuration({
    hostname,
    bundle: bundleOf(api, cluster, guests),
    clusterName: cluster.metadata.name,
    clusterEndpoint: `https://${controlPlaneEndpoint.host}:${controlPlaneEndpoint.port}`,
    machineType: config.generateType,
    talosVersion: config.talosVersion,
    kubernetesVersion: group.version,
    configPatches: [JSON.stringify({ cluster: { network } }), ...(config.strategicPatches ?? [])],
  });
  if (config.generateType === "controlplane") writeKubeconfig(api, cluster, text);
  return text;
}

/** A newer provider generates the requested form, and Talos 1.14.1 refuses older keys next to those documents. */
export function requireOneForm(
  api: Context["api"],
  { talosVersion = "", strategicPatches = [] }: BootstrapConfig,
): void {
  const version = api.all("bootstrapproviders.operator.cluster.x-k8s.io")[0]?.spec.version ?? "";
  if (compareVersions(version, "v0.6.13") < 0 || !hasDocuments(talosVersion)) return;
  if (strategicPatches.some((patch) => /^ {2}(kubelet|install):/m.test(patch)))
    throw new Error(`Talos refuses a configuration of the form ${talosVersion} with patches of the older form`);
}

/**
 * Gives a machine the lowest free address, and starts Talos in its VM. In the pools of the real Proxmox provider, the
 * address of a deleted machine only becomes free after a minute (`addressReuseGracePeriodSeconds`).
 */
export function startTalos(
  context: Context,
  machine: MachineState,
  { hypervisor, infrastructure }: { hypervisor: Hypervisor; infrastructure: KubernetesObject },
  userData: string,
): void {
  const { vm } = machine;
  const taken = Object.values(context.state.machines).map(({ address }) => address);
  const address = addressesIn(infrastructure).find((each) => !taken.includes(each));
  const hardware = vm && address && hypervisor.connect?.(vm.id, address);
  if (!hardware) return;
  const isInstalled = vm.sinceMs < context.world.clock.nowMs;
  Object.assign(machine, { address, talos: hardware.key, ...(isInstalled && { hasJoined: true }) });
  context.guests?.start(clusterKeyOf(context, machine), hardware, userData, isInstalled);
}

function addressesIn({ spec }: KubernetesObject): string[] {
  return (spec.ipv4Config.addresses as string[])
    .map(parseRange)
    .flatMap((range) =>
      Array.from({ length: Number(range.last - range.first) + 1 }, (_, index) => nthAddress(range, index)),
    );
}

/** Returns whether the kubelet of a machine reports to its cluster. */
export function reports(context: Context, machine: MachineState): boolean {
  const key = clusterKeyOf(context, machine);
  const { clusterMachines } = context;
  return (
    clusterMachines.hasApi(key) &&
    clusterMachines.runningNodes(key).some(({ hardware, isSilent }) => hardware?.key === machine.talos && !isSilent)
  );
}

/** Bootstraps etcd once, and removes the members without a machine. @param planes all control planes of a cluster */
export function runEtcd(context: Context, cluster: KubernetesObject, planes: [string, MachineState][]): void {
  const { guests, state, world } = context;
  const keys = planes.flatMap(([, { talos, deletingSinceMs }]) => (deletingSinceMs === undefined && talos) || []);
  const uid = String(cluster.metadata.uid);
  if (!guests || keys.length === 0) return;
  if (!state.bootstrapped?.includes(uid)) {
    if (!keys.some((key) => guests.isMember(key)) && !guests.bootstrap(keys[0] ?? "")) return;
    state.bootstrapped = [...(state.bootstrapped ?? []), uid];
    world.touch();
  }
  // The provider only audits etcd while all machines have nodes.
  if (!planes.every(([, { hasJoined }]) => hasJoined)) return;
  const names = planes.map(([name]) => name);
  guests.keepMembers(keys.find((key) => guests.isMember(key)) ?? "", names);
}
