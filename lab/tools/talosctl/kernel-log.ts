import type { TalosApi } from "../../talos/api.ts";
import { hasUplink } from "../../talos/machines.ts";
import { timestamp } from "../../world/clock.ts";
import type { Session } from "./client.ts";

/** `talosctl dmesg`, with only the lines that Talos 1.14.1 logs if it cannot reach its DNS servers. */
export function kernelLog({ part }: TalosApi, { node, machine }: Session): string {
  if (hasUplink(part, machine)) return "";
  const image = machine.persisted?.installImage ?? "";
  const [registry] = image.split("/");
  const lookup = (name?: string): string => `lookup ${name} on 127.0.0.53:53: server misbehaving`;
  const pull = `failed to pull image "${image}": failed to resolve reference "${image}": failed to do request: Head "https://${registry}/v2/": dial tcp: ${lookup(registry)}`;
  const lines = [
    `failed looking up server, ignored {"component": "controller-runtime", "controller": "time.SyncController", "server": "time.cloudflare.com", "error": "${lookup("time.cloudflare.com")}"}`,
    ...(machine.phase === "installing" ? [`retrying error: ${pull}`] : []),
  ];
  return lines
    .map((line) => `${node}: user: warning: [${timestamp(machine.phaseSinceMs)}]: [talos] ${line}\n`)
    .join("");
}
