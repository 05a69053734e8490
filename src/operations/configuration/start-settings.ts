/**
 * Detects changes of settings that Talos accepts without a reboot, but only reads when the node or one of its services
 * starts. A wrong value would reach all nodes unnoticed, and stop them together after the next power failure. Talos'
 * API restarts neither etcd nor containerd, so Orrery reboots the node. Talos 1.15 restarts etcd itself, which the
 * cluster must tolerate like a reboot.
 * Source: github.com/siderolabs/talos, v1.11.6 to v1.15.0. The paths are in internal/app/machined/pkg.
 */

import { isDeepStrictEqual } from "node:util";
import { talosHas } from "../../config/talos-versions.ts";
import { listAt, type Plain, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { encryptionsIn } from "./encryption-keys.ts";
import { dropsLastingSettings } from "./lasting-settings.ts";
import { enlargedVolumes } from "./volume-growth.ts";

/** Documents of a configuration, in which every setting that has a v1alpha1 key is written with that key. */
type Documents = readonly Plain[];

/** Returns whether a change needs a reboot to take effect. @param talos version that the node runs */
export function changesStartSettings(running: Documents, next: Documents, talos: string): boolean {
  const differs = (read: (documents: Documents) => unknown) => !isDeepStrictEqual(read(running), read(next));
  return (
    differs(etcdSettingsOf) ||
    differs(systemSettingsOf) ||
    differs(hugePagesOf) ||
    differs(forwardsDnsToHost) ||
    dropsLastingSettings(running, next) ||
    (!talosHas(talos, "restartsContainerd") && differs(registryCredentialsOf)) ||
    changesModules(running, next) ||
    enlargedVolumes(running, next).some(({ grows }) => grows) ||
    changesOpenVolumes(running, next)
  );
}

/**
 * Returns the settings that Talos reads when it starts etcd (system/services/etcd.go). `advertisedSubnets` needs no
 * reboot: Orrery checks that it selects the node's address, and controllers/etcd/advertised_peer.go updates a running
 * member.
 */
export function etcdSettingsOf(documents: Documents): unknown[] {
  const main = mainOf(documents);
  if (settingAt(main, "machine.type") === "worker") return [];
  const flags = Object.entries(settingAt(main, "cluster.etcd.extraArgs") ?? {});
  return [
    new Map(flags.map(([flag, value]) => [flag, String(value)])),
    settingAt(main, "cluster.etcd.image"),
    listAt(main, "cluster.etcd.listenSubnets"),
    environmentOf(documents),
  ];
}

/** Returns the settings that Talos only reads during a boot (runtime/v1alpha1/v1alpha1_sequencer_tasks.go). */
function systemSettingsOf(documents: Documents): unknown[] {
  const main = mainOf(documents);
  const mounted = ofKind(documents, "VolumeConfig").filter(({ mount }) => mount);
  return [
    settingAt(main, "machine.files"),
    listAt(main, "machine.disks"),
    settingAt(main, "machine.features.diskQuotaSupport") === true,
    new Map(mounted.map(({ name, mount }) => [name, mount])),
    environmentOf(documents),
    ofKind(documents, "SecurityProfileConfig").some(({ workloadIsolation }) => workloadIsolation === true),
    ofKind(documents, "CPUPartitionConfig"),
    // Talos reloads the trusted CAs, but containerd loads them once, like every Go program.
    new Set(ofKind(documents, "TrustedRootsConfig").map(({ certificates }) => certificates)),
  ];
}

/**
 * Returns the huge page counts. They need a reboot: the kubelet only counts huge pages when it starts, and the kernel
 * may not find enough contiguous memory later.
 * Source: github.com/kubernetes/kubernetes, v1.36.3: pkg/kubelet/kubelet.go (`setCachedMachineInfo`).
 */
function hugePagesOf(documents: Documents): Map<string, string> {
  const parameters = ["sysctls", "sysfs"].flatMap((key) =>
    Object.entries(settingAt(mainOf(documents), `machine.${key}`) ?? {}),
  );
  const counts = parameters.filter(
    ([name, value]) => /[./]nr_hugepages(_mempolicy)?$/.test(name) && Number(value) !== 0,
  );
  return new Map(counts.map(([name, value]) => [name, String(value)]));
}

/**
 * A change of this setting needs a reboot, because a CoreDNS pod keeps the nameserver with which it has started, even
 * after controllers/network has removed that address.
 */
function forwardsDnsToHost(documents: Documents): boolean {
  return settingAt(mainOf(documents), "machine.features.hostDNS.forwardKubeDNSToHost") === true;
}

function environmentOf(documents: Documents): unknown[] {
  return [settingAt(mainOf(documents), "machine.env"), ofKind(documents, "EnvironmentConfig")[0]?.variables];
}

/** Returns the registry credentials. Mirrors and TLS settings need no restart: containerd reads them for each pull. */
function registryCredentialsOf(documents: Documents): Map<unknown, unknown> {
  const credentials = new Map<unknown, unknown>();
  for (const [name, registry] of Object.entries(settingAt(mainOf(documents), "machine.registries.config") ?? {})) {
    if (settingAt(registry, "auth")) credentials.set(name, settingAt(registry, "auth"));
  }
  for (const { apiVersion, kind, name, ...auth } of ofKind(documents, "RegistryAuthConfig"))
    credentials.set(name, auth);
  return credentials;
}

/**
 * Returns whether a kernel module is removed or gets other parameters. controllers/runtime/kernel_module_spec.go never
 * unloads a module. A new module with parameters counts too, because udev can have loaded it without them.
 */
function changesModules(running: Documents, next: Documents): boolean {
  const [before, after] = [modulesOf(running), modulesOf(next)];
  return [...before.keys(), ...after.keys()].some((name) => (before.get(name) ?? "") !== after.get(name));
}

function modulesOf(documents: Documents): Map<unknown, string> {
  const modules = listAt(mainOf(documents), "machine.kernel.modules");
  return new Map(modules.map((module) => [module.name, listAt<string>(module, "parameters").join(" ")]));
}

/**
 * Returns whether an existing volume gets other encryption or quota settings, which controllers/block only reads when
 * it opens and mounts the volume. A new volume gets its settings immediately.
 */
function changesOpenVolumes(running: Documents, next: Documents): boolean {
  return [encryptionsIn, quotasOf].some((read) => {
    const after = read(next);
    return [...read(running)].some(([name, before]) => after.has(name) && !isDeepStrictEqual(before, after.get(name)));
  });
}

function quotasOf(documents: Documents): Map<string, unknown> {
  const volumes = ofKind(documents, "UserVolumeConfig");
  return new Map(
    volumes.map((each) => [String(each.name), settingAt(each, "filesystem.projectQuotaSupport") === true]),
  );
}

function mainOf(documents: Documents): Plain | undefined {
  return documents.find(({ kind }) => kind === undefined);
}

function ofKind(documents: Documents, wanted: string): Plain[] {
  return documents.filter(({ kind }) => kind === wanted);
}
