import { talosHas } from "../../../config/talos-versions.ts";
import { bootIdOf } from "../../kubernetes/nodes.ts";
import { activeGroups, contentsOf, diskSpecs, erase, specOf } from "../../talos/disks.ts";
import { parseDuration } from "../../talos/duration.ts";
import { TalosError } from "../../talos/errors.ts";
import { diskWith, eraseVolume } from "../../talos/files.ts";
import { kubeletServiceOf } from "../../talos/kubelets.ts";
import { talosVersionOf } from "../../talos/machines.ts";
import type { TalosLab } from "../../talos/open.ts";
import { connectionError } from "../../talos/uplink.ts";
import { timestamp } from "../../world/clock.ts";
import type { World } from "../../world/world.ts";
import { type FlagSet, lastOf, listOf, type Parsed, parseFlags } from "../flags.ts";
import { goDuration, table } from "../table.ts";
import { notSimulated, type Tool, type ToolCall, ToolFailure, type ToolResult } from "../tool.ts";
import { connect, explain, type Session } from "./client.ts";
import { listContainers } from "./containers.ts";
import { etcdCommand } from "./etcd.ts";
import { kernelLog, serviceLog } from "./kernel-log.ts";
import { getResources } from "./resources.ts";
import { etcdServiceOf, hasEtcdService, listServices } from "./services.ts";
import { copyDatabase, recover, saveSnapshot } from "./snapshots.ts";
import { pull, rebootMode, upgrade } from "./upgrade.ts";
import { upgradeKubernetes } from "./upgrade-k8s.ts";

const flags: FlagSet = {
  values:
    "talosconfig nodes endpoints output file mode reboot-mode timeout image to wipe-mode system-labels-to-wipe recover-from namespace check tail method",
  switches:
    "insecure force dry-run wait graceful reboot drain with-docs with-examples no-reboot manifests-no-prune kubernetes follow",
  short: { n: "nodes", e: "endpoints", o: "output", f: "file", m: "mode", i: "insecure", k: "kubernetes" },
};

/** Time to wait for a node that restarts. */
const restartMs = 1_800_000;

/** `talosctl` for the lab's nodes, with the flags, output, errors and exit codes of v1.13.9. */
export function talosctlTool(world: World, talos: TalosLab): Tool {
  const { api } = talos;

  return async (call) => {
    const parsed = parseFlags(call.args, flags);
    const [verb = "", ...words] = parsed.words;
    /** Connects to the node, and adds the command's context to errors. */
    const session = (what = "") => explain(what, () => connect(api, call, parsed));
    if (parsed.switches["dry-run"] && verb !== "apply-config") {
      throw notSimulated(`talosctl ${verb} --dry-run`);
    }
    switch (verb) {
      case "version":
        return explain("error getting version", () => version(session(), parsed.switches.insecure));
      case "get":
        return getResources(api, session(), words, lastOf(parsed, "output"));
      case "service":
      case "services":
        return explain("error listing services", () =>
          words.length > 0 ? service(session(), words) : listServices(api, session()),
        );
      case "etcd":
        if (words[0] === "snapshot") return saveSnapshot(api, session("error reading snapshot").machine, words[1]);
        return etcdCommand(api, session(`error getting ${words[0] ?? ""}`), words);
      case "list":
        return listFolder(session("error fetching logs"), words[0]);
      case "read":
        if (words[0] !== "/proc/sys/kernel/random/boot_id") throw notSimulated(`talosctl read ${words[0]}`);
        return `${bootIdOf(session("error reading file").machine.phaseSinceMs)}\n`;
      case "dmesg":
        return kernelLog(api, session("error getting dmesg"), parsed.switches.follow);
      case "time":
        return explain("error fetching time", () => time(session(), lastOf(parsed, "check")));
      case "logs":
        return serviceLog(api, session("error fetching logs"), words[0]);
      case "containers":
        return listContainers(talos, session("error getting container list"));
      case "copy":
        return copyDatabase(api, session("error copying").machine, words);
      case "bootstrap": {
        const { machine } = session("error executing bootstrap");
        const snapshot = lastOf(parsed, "recover-from");
        if (snapshot !== undefined) return recover(api, machine, call, snapshot);
        explain("error executing bootstrap", () => api.bootstrap(machine));
        return "";
      }
      case "apply-config":
        return applyConfig(call, parsed, session("error applying new configuration"));
      case "kubeconfig": {
        if (words[0] !== "-") throw notSimulated("talosctl kubeconfig", "with a file");
        const { machine } = session("error copying");
        return explain("error copying", () => api.kubeconfig(machine));
      }
      case "reboot":
      case "reset":
        return restart(verb, parsed, session(`error executing ${verb}`));
      case "shutdown": {
        // Without the flag, Talos cordons and drains the node.
        if (!parsed.switches.force) throw notSimulated("talosctl shutdown", "without --force");
        const { key } = session("error executing shutdown").machine.hardware;
        talos.power.beginShutdown?.(key, false);
        talos.power.powerOff(key);
        talos.power.onHalt?.(key);
        return "";
      }
      case "wipe":
        return explain("error wiping", () => wipeDisk(session(), words, lastOf(parsed, "method")));
      case "image":
        return pull(world, talos, words, session("error pulling image"));
      case "upgrade":
        return upgrade(world, talos, parsed, session("error during upgrade"));
      case "upgrade-k8s":
        return upgradeKubernetes(world, talos, parsed, session());
      default:
        throw notSimulated(`talosctl ${verb}`);
    }
  };

  /** Source: github.com/siderolabs/talos, v1.11.5 and v1.12.0: internal/app/maintenance/server.go; v1.14.1: pkg/machinery/version. */
  function version({ node, machine }: Session, isInsecure = false): string {
    const tag = talosVersionOf(machine);
    if (isInsecure && !talosHas(tag, "versionInMaintenance")) {
      throw new TalosError("Unimplemented", "API is not implemented in maintenance mode");
    }
    const system = `linux/${machine.hardware.architecture ?? "amd64"}`;
    return `Client:\n\tTag:         lab\nServer:\n\tNODE:        ${node}\n\tTag:         ${tag}\n\tOS/Arch:     ${system}\n`;
  }

  /** Source: github.com/siderolabs/talos, v1.13.9: v1alpha1_time.go (`TimeCheck`). */
  function time({ node, machine }: Session, server: string | undefined): string {
    if (server === undefined) throw notSimulated("talosctl time", "without --check");
    const error = connectionError(api.part, machine, server, 123);
    if (error) throw new TalosError("Unknown", `error querying NTP server "${server}": ${error}`);
    const now = timestamp(world.clock.nowMs);
    return table([
      ["NODE", "NTP-SERVER", "NODE-TIME", "NTP-SERVER-TIME"],
      [node, server, now, now],
    ]);
  }

  /** Source: github.com/siderolabs/talos, v1.14.1: internal/app/storaged/server.go (`BlockDeviceWipe`) and internal/app/{mdd,lvmd}. */
  function wipeDisk({ machine }: Session, [kind, name, ...others]: string[], method = "FAST"): string {
    const { hardware } = machine;
    if (kind === "md") {
      const array = hardware.disks.find((each) => `/dev/${each.name}` === name && specOf(each).secondary_disks);
      if (!array) throw new TalosError("NotFound", `array "${name}" not found`);
      hardware.disks = hardware.disks.filter((each) => each !== array);
      return "";
    }
    if (kind === "vg") {
      const members = activeGroups(machine).filter(({ volumeGroup }) => volumeGroup === name);
      if (members.length === 0) throw new TalosError("NotFound", `volume group "${name}" not found`);
      for (const member of members) delete member.volumeGroup;
      return "";
    }
    if (kind !== "disk" || others.length > 0) throw notSimulated(["talosctl wipe", kind, name, ...others].join(" "));
    const disk = machine.hardware.disks.find((each) => each.name === name);
    if (!disk) throw new TalosError("NotFound", `blockdevice "${name}" not found`);
    const [holder] =
      Object.entries(diskSpecs(machine)).find(([, each]) => each.secondary_disks?.includes(disk.name)) ?? [];
    if (holder) throw new TalosError("FailedPrecondition", `blockdevice "${name}" is in use by disk "${holder}"`);
    const open = (machine.active?.userVolumes ?? []).map(({ label }) => label);
    if (machine.installed) open.push("META");
    const used = contentsOf(machine, disk).partitions.find(({ label = "" }) => open.includes(label));
    if (used) throw new TalosError("FailedPrecondition", `blockdevice "${name}" is in use by volume "${used.label}"`);
    for (const { label = "" } of contentsOf(machine, disk).partitions) eraseVolume(world.state, machine, label);
    if (!["FAST", "ZEROES"].includes(method)) throw new ToolFailure(`invalid wipe method "${method}"`);
    if (method === "ZEROES") delete disk.hasCephLabels;
    else if (disk.contents?.format === "bluestore") disk.hasCephLabels = true;
    erase(machine, disk);
    world.record("disk.wiped", machine.hardware.key, { disk: disk.name });
    return "";
  }

  function service({ node, machine }: Session, [id, action]: string[]): string {
    if (id === "kubelet" && action === "restart") {
      api.etcd.releaseVip(machine);
      return table([
        ["NODE", "RESPONSE"],
        [node, 'Service "kubelet" restarted'],
      ]);
    }
    if (id === "ext-qemu-guest-agent" && action === "stop") {
      machine.agentStopped = true;
      return table([
        ["NODE", "RESPONSE"],
        [node, `Service "${id}" stopped`],
      ]);
    }
    if ((id !== "etcd" && id !== "kubelet") || action) {
      throw notSimulated(`talosctl service ${id} ${action ?? "status"}`);
    }
    if (!machine.active || (id === "etcd" && !hasEtcdService(api, machine))) {
      throw new ToolFailure(`service "${id}" is not registered on any nodes`);
    }
    const { nowMs } = world.clock;
    const status = id === "etcd" ? etcdServiceOf(api, machine) : kubeletServiceOf(machine, nowMs);
    const age = `(${goDuration(nowMs - machine.phaseSinceMs)} ago)`;
    const { state, health, event } = status;
    return table([
      ...Object.entries({ NODE: node, ID: id, STATE: state, HEALTH: health, EVENTS: `[${state}]: ${event} ${age}` }),
      ...("earlier" in status ? [["", `[Running]: ${status.earlier} ${age}`]] : []),
    ]);
  }

  /** Lists the folder of a storage or of etcd. The latter exists on control planes, and is empty until they have joined a cluster. */
  function listFolder({ node, machine }: Session, path = ""): string {
    const files = Object.keys(diskWith(world.state, machine, `${path}/`) ?? {}).filter((file) =>
      file.startsWith(`${path}/`),
    );
    const names = files.map((file) => file.slice(`${path}/`.length).split("/")[0] ?? "");
    if (names.length > 0) return table([["NODE", "NAME"], ...[".", ...new Set(names)].map((name) => [node, name])]);
    if (path !== "/var/lib/etcd" || machine.active?.role !== "controlplane") {
      throw new ToolFailure(
        `error streaming results: rpc error: code = Unknown desc = lstat ${path}: no such file or directory`,
      );
    }
    return table([["NODE", "NAME"], [node, "."], ...(machine.etcd ? [[node, "member"]] : [])]);
  }

  async function applyConfig(call: ToolCall, parsed: Parsed, { machine }: Session): Promise<ToolResult> {
    const path = lastOf(parsed, "file");
    if (path === undefined) throw new ToolFailure("no filename supplied for configuration");
    const text = call.files[path];
    if (text === undefined) {
      throw new ToolFailure(`failed to read configuration from "${path}": open ${path}: no such file or directory`);
    }
    const mode = lastOf(parsed, "mode") ?? "auto";
    const modes: Record<string, () => Promise<string>> = {
      auto: () => api.apply(machine, text, parsed.switches["dry-run"]),
      staged: () => api.stage(machine, text),
      "no-reboot": () => api.applyNow(machine, text),
      try: () => api.applyNow(machine, text, parseDuration(lastOf(parsed, "timeout") ?? "1m")),
    };
    const apply = modes[mode];
    if (!apply || (mode !== "auto" && (machine.phase !== "running" || parsed.switches["dry-run"])))
      throw notSimulated(`talosctl apply-config --mode ${mode}`, "in this case");
    try {
      const details = await world.clock.hold(apply());
      return { stdout: "", stderr: details && `${details}\n`, code: 0 };
    } catch (error) {
      if (!(error instanceof TalosError)) throw error;
      throw new ToolFailure(`error applying new configuration: ${error.message}`);
    }
  }

  /** Reboots a node, or resets it and reboots it into maintenance mode. */
  async function restart(verb: "reboot" | "reset", parsed: Parsed, { machine }: Session): Promise<string> {
    const { graceful = true, reboot = false, wait = true } = parsed.switches;
    if (verb === "reset" && !reboot && wait) throw notSimulated("talosctl reset", "without --reboot");
    const { boots } = machine;
    const labels = parsed.values["system-labels-to-wipe"] && listOf(parsed, "system-labels-to-wipe");
    const keepsState = labels?.includes("STATE") === false;
    if (verb === "reboot") api.machines.reboot(machine, "talosctl reboot", rebootMode(parsed, "mode"));
    else explain("error executing reset", () => api.reset(machine, graceful, labels));
    if (lastOf(parsed, "wipe-mode") === "system-disk" && !labels) delete machine.installed;
    if (verb === "reset" && !reboot) api.machines.powerOff(machine.hardware.key);
    const phase = verb === "reboot" || keepsState ? "running" : "maintenance";
    const isOver = () => machine.boots > boots && machine.phase === phase;
    if (!wait || (await world.clock.until(isOver, restartMs))) return "";
    throw new ToolFailure("context deadline exceeded");
  }
}
