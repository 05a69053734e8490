import type { TalosApi } from "../../talos/api.ts";
import { registryError, timeError, timeServersOf } from "../../talos/uplink.ts";
import { timestamp } from "../../world/clock.ts";
import type { Session } from "./client.ts";

/** `talosctl dmesg`, with only the lines that Talos 1.14.1 logs if it cannot reach its time servers or its registry. */
export function kernelLog({ part, world }: TalosApi, { node, machine }: Session): string {
  const time = timeError(part, machine);
  const pull = machine.phase === "installing" && registryError(part, machine, machine.persisted?.installImage ?? "");
  const message = time?.startsWith("lookup") ? "failed looking up server, ignored" : "time query error";
  const fields = `"component": "controller-runtime", "controller": "time.SyncController", "server": "${timeServersOf(machine)[0]}"`;
  return [time && `${message} {${fields}, "error": "${time}"}`, pull && `retrying error: ${pull}`]
    .flatMap((line) => (line ? `${node}: user: warning: [${timestamp(world.clock.nowMs)}]: [talos] ${line}\n` : []))
    .join("");
}
