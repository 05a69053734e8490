import type { TalosApi } from "../../talos/api.ts";
import { mountLog } from "../../talos/mounts.ts";
import { connectionError, registryError, timeError, timeServersOf } from "../../talos/uplink.ts";
import { timestamp } from "../../world/clock.ts";
import type { Session } from "./client.ts";

/**
 * `talosctl dmesg`, with only the lines that Talos 1.14.9 logs if it cannot reach its NTP servers or its registry, if it
 * waits for a volume, or if its installer fails. Talos stops its API right after that failure, so only `--follow` shows it. The lab does not wait.
 */
export function kernelLog({ part, world }: TalosApi, { node, machine }: Session, follows = false): string {
  const time = timeError(part, machine);
  const pull = machine.phase === "installing" && registryError(part, machine, machine.persisted?.installImage ?? "");
  const message = time?.startsWith("lookup") ? "failed looking up server, ignored" : "time query error";
  const fields = `"component": "controller-runtime", "controller": "time.SyncController", "server": "${timeServersOf(machine)[0]}"`;
  const fault = follows && machine.phase === "installing" && !pull && machine.installerFault;
  return [
    time && `[talos] ${message} {${fields}, "error": "${time}"}`,
    pull && `[talos] retrying error: ${pull}`,
    machine.waitsForVolume &&
      "[talos] TPM is not locked yet, privileged processes can unseal TPM-sealed disk encryption keys, CRI won't start until the TPM is locked " +
        `{"component": "controller-runtime", "controller": "hardware.PCRStatusController", "waiting_for": ${JSON.stringify([`volume "${machine.waitsForVolume}" (failed: no disks matched selector for volume)`])}}`,
    fault,
    fault && '[talos] task install (1/1): failed: task "upgrade" failed: exit code 7',
  ]
    .flatMap((line) => (line ? `${node}: user: warning: [${timestamp(world.clock.nowMs)}]: ${line}\n` : []))
    .join("");
}

/** `talosctl logs`. It has failed mounts, and the requests that no nameserver answers. Only tests write the other logs. */
export function serviceLog({ part, world }: TalosApi, { node, machine }: Session, service = ""): string {
  const mount = service === "controller-runtime" && mountLog(machine);
  if (mount) return `${node}: ${timestamp(world.clock.nowMs)} ERROR ${mount}\n`;
  const hasFailed = connectionError(part, machine, "example.net", 443)?.startsWith("lookup");
  if (service !== "dns-resolve-cache" || !hasFailed) return machine.logs?.[service] ?? "";
  const fields = `"component": "${service}", "error": "read udp 192.0.2.1:53: i/o timeout"`;
  return `${node}: ${timestamp(world.clock.nowMs)} WARN error serving dns request {${fields}}\n`;
}
