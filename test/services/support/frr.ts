/** FRR on a machine, as a router, a Proxmox host or the BGP speaker of a node. */
import { eventually } from "../servers.ts";
import type { Machine } from "./machine.ts";

/** Starts FRR 10 or newer, and loads a configuration. Fails if FRR rejects a line. */
export async function startFrr(machine: Machine, configuration: string): Promise<void> {
  machine.run(["install", "-d", "-o", "frr", "/run/frr", "/var/lib/frr"]);
  for (const daemon of ["mgmtd", "zebra", "bgpd"]) {
    const options = ["--vty_port", "0", "--profile", "datacenter", "--log", "stdout"];
    machine.start(daemon, [daemon, ...options]);
    await eventually(() => machine.run(["vtysh", "--daemon", daemon, "-c", "show version"]));
  }
  configure(machine, configuration);
}

function configure(machine: Machine, configuration: string): void {
  machine.run(["sh", "-c", "cat >/run/frr/added.conf && vtysh --inputfile /run/frr/added.conf"], {}, configuration);
}

/** Returns the ASNs of the neighbors with an established session. */
export function neighborAsns(machine: Machine): number[] {
  const all = JSON.parse(machine.run(["vtysh", "-c", "show bgp neighbors json"]));
  return Object.values<{ bgpState: string; remoteAs: number }>(all)
    .filter(({ bgpState }) => bgpState === "Established")
    .map(({ remoteAs }) => remoteAs);
}

/** Returns the destinations of the kernel's routes that FRR has learned by BGP, sorted. */
export function learnedRoutes(machine: Machine): string[] {
  const routes = ["-4", "-6"].flatMap((family) => JSON.parse(machine.ip(`${family} -json route show proto bgp`)));
  return routes.map(({ dst }) => dst).sort();
}
