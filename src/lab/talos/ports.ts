import type { Machine } from "./state.ts";

/** Returns whether running bare metal has another MAC address than its configuration selects, as with a new mainboard. */
export function isWithoutPort(machine: Machine | undefined): boolean {
  const port = machine?.phase === "running" && machine.active?.port;
  const key = machine?.hardware.key.toLowerCase() ?? "";
  return Boolean(port && key.startsWith("metal/") && key !== `metal/${port.macAddress}`);
}
