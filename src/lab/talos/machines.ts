import { isDeepStrictEqual } from "node:util";
import { talosHas } from "../../config/talos-versions.ts";
import { shortName } from "../../model/node-names.ts";
import type { World } from "../world/world.ts";
import { installDiskOf } from "./boot.ts";
import { talosVersionOfImage } from "./configuration.ts";
import { contentsOf, erase, keyOf } from "./disks.ts";
import { parseDuration } from "./duration.ts";
import type { Etcd } from "./etcd.ts";
import { eraseVolume } from "./files.ts";
import { enforcesSecureBoot, isSigned } from "./installers.ts";
import type { MachineHardware } from "./interface.ts";
import { isWithoutPort } from "./ports.ts";
import type { ConfigurationFacts, EtcdCluster, Installation, Machine, MachinePhase, TalosPart } from "./state.ts";
import { registryError, timeError } from "./uplink.ts";
import { dropPartition, growVolumes, pendingTpmVolume, provision } from "./user-volumes.ts";
import { partitionWith } from "./volumes.ts";

/** Duration of the phases in virtual time. */
const durationsMs = { boot: 20_000, install: 60_000, reboot: 30_000, disconnect: 8_000, pull: 1_200_000, time: 5_000 };

/** The machines and their phases, which change with power, installation, reboot and reset. */
export function openMachines(world: World, part: TalosPart, etcd: Etcd) {
  const machines = {
    /** Called after every change of a phase or a configuration. */
    onChange: (_key: string): void => {},
    get: (key: string): Machine | undefined => part.machines[key],
    all: (): Machine[] => Object.values(part.machines),
    at,
    powerOn,
    powerOff,
    changeDisks,
    isIdle,
    disconnect,
    destroyed,
    configure,
    reconfigure,
    tryOut,
    stopTrialTimer,
    reboot,
    write,
    failBoot,
    selectPrevious,
    bootFromNetwork,
    wipe,
  };
  world.clock.handle("talos.phase", (key) => advance(part.machines[key] as Machine));
  world.clock.handle("talos.network", (key) => setDisconnected(part.machines[key] as Machine, false));
  world.clock.handle("talos.trial", (key) => endTrial(part.machines[key]));
  world.clock.handle("talos.time", (key) => retryTime(part.machines[key]));
  return machines;

  /**
   * Returns the machine at an address. In maintenance mode, a machine has the addresses that it booted with, otherwise
   * the configured ones.
   */
  function at(address: string): Machine | undefined {
    return machines
      .all()
      .filter(({ phase, disconnected }) => ["maintenance", "installing", "running"].includes(phase) && !disconnected)
      .filter((machine) => machine.phase !== "installing" || answersWhileInstalling(machine))
      .find((machine) => addressesOf(machine).includes(address));
  }

  /**
   * Before Talos 1.13, the API only starts after the installation. A worker gets the certificate for it from a control
   * plane, through the endpoint of the cluster.
   */
  function answersWhileInstalling(machine: Machine): boolean {
    const { persisted } = machine;
    if (!talosHas(talosVersionOf(machine), "answersWhileInstalling")) return false;
    const isServed = (cluster: EtcdCluster) =>
      cluster.clusterId === persisted?.clusterId && etcd.health(cluster).quorum;
    return persisted?.role === "controlplane" || Object.values(part.etcd).some(isServed);
  }

  function powerOn(hardware: MachineHardware): void {
    part.machines[hardware.key] ??= {
      hardware,
      phase: "off",
      boots: 0,
      phaseSinceMs: world.clock.nowMs,
      bootFinished: false,
      ready: false,
    };
    const machine = part.machines[hardware.key] as Machine;
    machine.hardware = hardware;
    if (machine.phase !== "off") return;
    const system = machine.installed ?? hardware.bootImage;
    if (!system) world.record("machine.no-boot-device", nameOf(machine));
    enter(machine, "booting", system && durationsMs.boot);
  }

  function powerOff(key: string): void {
    const machine = part.machines[key];
    if (!machine || machine.phase === "off") return;
    // Until Talos is installed, the configuration is only in memory.
    if (!machine.installed) machine.persisted = undefined;
    enter(machine, "off");
  }

  function changeDisks({ key, disks }: MachineHardware): void {
    const machine = part.machines[key];
    if (!machine) return;
    // A stored lab can lack EPHEMERAL.
    if (machine.phase === "running") provision(machine);
    // A later disk at the same interface is another one.
    for (const disk of machine.hardware.disks.filter((old) => !disks.some((each) => keyOf(each) === keyOf(old)))) {
      for (const { label = "" } of contentsOf(machine, disk).partitions) eraseVolume(world.state, machine, label);
      erase(machine, disk);
    }
    machine.hardware.disks = disks;
    retryVolume(machine);
  }

  function isIdle(key: string): boolean {
    const machine = part.machines[key];
    return !machine?.installed && !machine?.hardware.bootImage;
  }

  function disconnect(key: string, forMs = durationsMs.disconnect): void {
    const machine = part.machines[key];
    if (!machine) return;
    setDisconnected(machine, true);
    world.clock.cancel("talos.network", key);
    world.clock.schedule(forMs, "talos.network", key);
  }

  function setDisconnected(machine: Machine, disconnected: boolean): void {
    machine.disconnected = disconnected;
    world.record(disconnected ? "node.disconnected" : "node.connected", nameOf(machine));
    changed(machine);
  }

  function destroyed(key: string): void {
    const machine = part.machines[key];
    if (!machine) return;
    world.clock.cancel("talos.phase", key);
    world.clock.cancel("talos.network", key);
    delete part.machines[key];
    world.record("machine.destroyed", nameOf(machine));
    changed(machine);
  }

  /**
   * Applies a configuration in maintenance mode: installs Talos and reboots, or only boots if Talos is already on the
   * disk.
   */
  function configure(machine: Machine, facts: ConfigurationFacts): void {
    machine.persisted = facts;
    if (machine.installed) {
      enter(machine, "booting", durationsMs.boot);
      return;
    }
    world.record("node.install", facts.nodeName, { cluster: facts.clusterName, image: facts.installImage ?? "" });
    enter(machine, "installing", durationsMs.install);
  }

  /** Applies a configuration on a running machine, immediately or at the next boot. */
  function reconfigure(machine: Machine, facts: ConfigurationFacts, when: "now" | "next-boot"): void {
    stopTrialTimer(machine);
    machine.persisted = facts;
    if (when === "now") activate(machine, facts);
    provision(machine);
    retryVolume(machine);
    const { clusterName: cluster, hash, kubeletVersion: kubelet } = facts;
    world.record("node.configure", facts.nodeName, { cluster, when, hash, kubelet });
    machines.onChange(machine.hardware.key);
  }

  /** Activates a configuration for some time, without storing it. A second trial returns to the first one. */
  function tryOut(machine: Machine, facts: ConfigurationFacts, forMs: number): void {
    stopTrialTimer(machine);
    machine.beforeTrial = machine.active;
    activate(machine, facts);
    world.record("node.try", facts.nodeName);
    world.clock.schedule(forMs, "talos.trial", machine.hardware.key);
    changed(machine);
  }

  function activate(machine: Machine, facts: ConfigurationFacts): void {
    if (!isDeepStrictEqual(machine.active?.uplink?.nameServers, facts.uplink?.nameServers))
      machine.resolversChangedMs = world.clock.nowMs;
    const restartsEtcd =
      talosHas(talosVersionOf(machine), "restartsEtcd") &&
      machine.etcd !== undefined &&
      !isDeepStrictEqual(machine.active?.components?.etcd, facts.components?.etcd);
    machine.active = facts;
    if (!restartsEtcd) return;
    world.record("etcd.restart", facts.nodeName);
    etcd.readFlags(machine);
    etcd.observe();
  }

  function stopTrialTimer(machine: Machine): void {
    world.clock.cancel("talos.trial", machine.hardware.key);
    delete machine.beforeTrial;
  }

  function endTrial(machine: Machine | undefined): void {
    if (!machine?.beforeTrial) return;
    machine.active = machine.beforeTrial;
    delete machine.beforeTrial;
    changed(machine);
  }

  function retryVolume(machine: Machine): void {
    if (!machine.waitsForVolume || pendingTpmVolume(machine)) return;
    delete machine.waitsForVolume;
    changed(machine);
    etcd.considerJoins(machine.active?.clusterId ?? "");
  }

  /** Once a machine has had the time, or its `bootTimeout` is over, it counts as synchronized until its next boot. */
  function retryTime(machine: Machine | undefined): void {
    if (!machine?.waitsForTime || machine.phase !== "running") return;
    const timeoutMs = parseDuration(machine.active?.uplink?.bootTimeout ?? "") || Number.POSITIVE_INFINITY;
    if (timeError(part, machine) && world.clock.nowMs < machine.phaseSinceMs + timeoutMs) {
      world.clock.schedule(durationsMs.time, "talos.time", machine.hardware.key);
      return;
    }
    delete machine.waitsForTime;
    changed(machine);
    etcd.considerJoins(machine.active?.clusterId ?? "");
  }

  /**
   * Without Secure Boot, Talos starts the next kernel with kexec, unless the request has the mode `powercycle`.
   * Source: github.com/siderolabs/talos, v1.14.1: `KexecPrepare` in internal/app/machined/pkg/runtime/v1alpha1.
   */
  function reboot(machine: Machine, reason: string, mode = "default"): void {
    if (machine.phase === "off") return;
    const cluster = machine.active ? { cluster: machine.active.clusterName } : {};
    world.record("node.reboot", nameOf(machine), { ...cluster, reason });
    if (machine.hardware.reservation) machine.hardware.addresses = [machine.hardware.reservation];
    enter(machine, "rebooting", durationsMs.reboot);
    if (mode !== "powercycle" && !enforcesSecureBoot(machine)) machine.usesKexec = true;
  }

  /**
   * Installs another system for the next boot. The system that was to boot next becomes the one to fall back to.
   * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/runtime/v1alpha1/bootloader/grub (`flip`).
   */
  function write(machine: Machine, installation: Installation): void {
    machine.fallback = machine.written ?? machine.installed;
    machine.written = installation;
    world.record("node.upgrade", nameOf(machine), { from: talosVersionOf(machine), to: installation.talosVersion });
  }

  /**
   * Ends a failed boot. If a machine has not been ready since its upgrade, it boots the previous system.
   * Source: github.com/siderolabs/talos, v1.11.5: internal/app/machined/revert.go.
   */
  function failBoot(machine: Machine, reason: string): void {
    if (machine.fallback) {
      world.record("node.fallback", nameOf(machine), { to: machine.fallback.talosVersion, reason });
      machine.installed = machine.fallback;
      delete machine.fallback;
    }
    reboot(machine, reason, "powercycle");
  }

  /** Power-cycles a machine, and selects the previous system in its boot menu. The default entry stays. */
  function selectPrevious(machine: Machine): void {
    const { installed, fallback } = machine;
    if (!fallback) throw new Error(`the boot menu of ${nameOf(machine)} has only one system`);
    machine.installed = fallback;
    delete machine.fallback;
    machine.skipped = installed;
    enter(machine, "booting", durationsMs.boot);
  }

  /** Power-cycles a machine that has Talos on its disk into another system. That one uses the disk, and installs nothing. */
  function bootFromNetwork(machine: Machine, system: Installation): void {
    machine.netbooted = system;
    enter(machine, "booting", durationsMs.boot);
  }

  /**
   * Deletes configuration and data, but not the installed Talos, and reboots.
   * @param keepsState keeps the configuration
   * @param labels of the partitions whose data is deleted. @default all
   */
  function wipe(machine: Machine, keepsState = false, labels?: string[]): void {
    world.record("node.reset", nameOf(machine));
    if (!keepsState) {
      machine.persisted = undefined;
      machine.encryptedVolumes = undefined;
    }
    if (labels?.includes(partitionWith(machine, "ETCD")) ?? true) machine.etcd = undefined;
    if (labels?.includes("EPHEMERAL") ?? true) {
      machine.images = undefined;
      machine.systemFiles = undefined;
      dropPartition(machine, "EPHEMERAL");
    }
    // Talos accepts the ID of any volume. Source: v1.14.1, v1alpha1_server.go (`Reset`).
    for (const label of labels?.filter((each) => each.startsWith("u-")) ?? []) {
      eraseVolume(world.state, machine, label);
      dropPartition(machine, label);
    }
    enter(machine, "rebooting", durationsMs.reboot);
  }

  /** Starts the next phase when the time of the current one is over. */
  function advance(machine: Machine): void {
    if (machine.phase === "installing") finishInstall(machine);
    else if (machine.phase === "booting" || machine.phase === "rebooting") finishBoot(machine);
  }

  function finishInstall(machine: Machine): void {
    const { persisted: facts, hardware } = machine;
    const image = facts?.installImage;
    const disk = facts && installDiskOf(hardware, facts);
    const canInstall = image && disk && !machine.installerFault;
    const canPull = !registryError(part, machine, image ?? "");
    if (canInstall && !canPull && world.clock.nowMs < machine.phaseSinceMs + durationsMs.pull) {
      world.clock.schedule(durationsMs.install, "talos.phase", hardware.key);
      return;
    }
    if (canInstall && canPull && erase(machine, disk))
      world.record("disk.overwritten", nameOf(machine), { disk: disk.name });
    if (canInstall && canPull && !disk.isData) {
      machine.systemDisk = disk.name;
      machine.installed = {
        talosVersion: talosVersionOfImage(image) ?? hardware.bootImage?.talosVersion ?? "",
        image,
        platform: hardware.bootImage?.platform ?? "metal",
      };
    } else {
      machine.persisted = undefined;
      world.record("node.install-failed", nameOf(machine), { disk: facts?.installDisk ?? "" });
    }
    enter(machine, "rebooting", durationsMs.reboot);
  }

  function finishBoot(machine: Machine): void {
    if (!machine.installed && !machine.hardware.bootImage) return;
    // A firmware with Secure Boot does not start an unsigned system.
    if (machine.written && enforcesSecureBoot(machine) && !isSigned(machine.written)) return;
    machine.boots += 1;
    machine.installed = machine.written ?? machine.installed;
    delete machine.written;
    if (machine.skipped) machine.written = machine.skipped;
    delete machine.skipped;
    delete machine.etcdStopped;
    delete machine.agentStopped;
    delete machine.resolversChangedMs;
    delete machine.apiFault;
    delete machine.waitsForTime;
    delete machine.waitsForVolume;
    stopTrialTimer(machine);
    machine.active = machine.installed ? machine.persisted : undefined;
    if (!machine.active) {
      hangIfDue(machine);
      enter(machine, "maintenance");
      return;
    }
    const fault = machine.bootFault;
    const isSkipped = fault?.isInFirmware && machine.usesKexec;
    if (fault && !isSkipped && (fault.talosVersion ?? talosVersionOf(machine)) === talosVersionOf(machine)) {
      if (fault.isPanic || fault.isInFirmware) enter(machine, "booting");
      else failBoot(machine, fault.reason);
      return;
    }
    const { encryptedVolumes: wanted = [], nodeName, clusterName, clusterId } = machine.active;
    if (machine.active.filesError) {
      // Talos pauses after the failed task, and reboots with the same result.
      world.record("node.files-failed", nodeName, { reason: machine.active.filesError });
      enter(machine, "booting");
      return;
    }
    machine.encryptedVolumes ??= wanted;
    // Talos only encrypts empty partitions. Otherwise, it does not find the expected file system, and the boot never
    // finishes.
    if (!isDeepStrictEqual(machine.encryptedVolumes, wanted)) {
      world.record("node.volumes-failed", nodeName, { found: machine.encryptedVolumes, wanted });
      enter(machine, "booting");
      return;
    }
    growVolumes(machine);
    provision(machine);
    machine.bootFinished = false;
    etcd.readFlags(machine);
    // A member publishes its name when it starts. Source: github.com/etcd-io/etcd, server/etcdserver/server.go (`publishV3`).
    const member = etcd.at(machine)?.members.find(({ id }) => id === machine.etcd?.memberId);
    if (member) member.name = shortName(nodeName);
    if (timeError(part, machine)) machine.waitsForTime = true;
    const pending = talosHas(talosVersionOf(machine), "waitsForTpmVolumes") && pendingTpmVolume(machine);
    if (pending) machine.waitsForVolume = pending;
    enter(machine, "running");
    retryTime(machine);
    world.record("node.running", nodeName, { cluster: clusterName, talos: talosVersionOf(machine) });
    etcd.considerJoins(clusterId);
  }

  /** The machine has its addresses, but its API does not start until the next boot. */
  function hangIfDue(machine: Machine): void {
    const { key } = machine.hardware;
    const { hangingBoots = {} } = part;
    if (!hangingBoots[key] || platformModeOf(machine) !== "cloud") return;
    hangingBoots[key] -= 1;
    machine.apiFault = "refused";
    world.record("machine.hung", key);
  }

  function enter(machine: Machine, phase: MachinePhase, forMs?: number): void {
    const { key } = machine.hardware;
    world.clock.cancel("talos.phase", key);
    delete machine.usesKexec;
    if (phase === "rebooting" || phase === "off") delete machine.netbooted;
    machine.phase = phase;
    machine.phaseSinceMs = world.clock.nowMs;
    if (forMs !== undefined) world.clock.schedule(forMs, "talos.phase", key);
    changed(machine);
  }

  function changed(machine: Machine): void {
    etcd.observe();
    machines.onChange(machine.hardware.key);
  }
}

export type Machines = ReturnType<typeof openMachines>;

/** Returns the system that a machine runs; undefined if that is its boot image. */
export function systemOf({ netbooted, installed }: Machine): Installation | undefined {
  return netbooted ?? installed;
}

export function talosVersionOf(machine: Machine): string {
  return systemOf(machine)?.talosVersion ?? machine.hardware.bootImage?.talosVersion ?? "";
}

/** Cloud platforms read their network from cloud-init and validate configurations differently. */
export function platformModeOf(machine: Machine): "cloud" | "metal" {
  const platform = machine.installed?.platform ?? machine.hardware.bootImage?.platform;
  return platform === "nocloud" ? "cloud" : "metal";
}

/** Returns the configuration that a machine uses. It already does while it installs Talos. */
export function configurationOf({ phase, active, persisted }: Machine): ConfigurationFacts | undefined {
  return phase === "installing" ? persisted : active;
}

/** Returns the current addresses of a machine, without prefix lengths. */
export function addressesOf(machine: Machine): string[] {
  const facts = configurationOf(machine);
  if (isWithoutPort(machine)) return facts?.port?.fallsBackToDhcp ? machine.hardware.addresses : [];
  const configured = ["installing", "running"].includes(machine.phase) ? (facts?.addresses ?? []) : [];
  const leased = facts?.usesDhcp ? machine.hardware.addresses.filter((address) => !address.includes(":")) : [];
  return configured.length > 0 ? [...new Set([...configured, ...leased])] : machine.hardware.addresses;
}

function nameOf(machine: Machine): string {
  return machine.active?.nodeName ?? machine.persisted?.nodeName ?? machine.hardware.key;
}
