/** FRR on a machine, as a router, a Proxmox host or the BGP speaker of a node. */
import assert from "node:assert/strict";
import type { VyosPlan } from "../../../components/network/router-vyos.ts";
import { eventually } from "../servers.ts";
import type { Machine } from "./machine.ts";

/** Starts FRR 10 or newer, and loads a configuration. Fails if FRR rejects a line. */
export async function startFrr(machine: Machine, configuration: string, profile = "datacenter"): Promise<void> {
  machine.run(["install", "-d", "-o", "frr", "/run/frr", "/var/lib/frr"]);
  for (const daemon of ["mgmtd", "zebra", "bgpd"]) {
    const options = ["--vty_port", "0", "--profile", profile, "--log", "stdout"];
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

/** Lines of `router bgp` by the command of VyOS. Source: vyos/vyos-1x, data/templates/frr/bgpd.frr.j2. */
const bgpLines: [RegExp, string][] = [
  [/^parameters (bestpath .*)/, "bgp $1"],
  [/^listen .*/, "bgp $&"],
  [/^address-family (\w+)-unicast maximum-paths ebgp (\d+)/, "address-family $1 unicast\nmaximum-paths $2\nexit"],
  [
    /^peer-group (\S+) address-family (\w+)-unicast prefix-list import (\S+)/,
    "neighbor $1 peer-group\naddress-family $2 unicast\nneighbor $1 activate\nneighbor $1 prefix-list $3 in\nexit",
  ],
  [/^peer-group (\S+ remote-as .*)/, "neighbor $1"],
];

/** Returns the configuration that VyOS writes for FRR from the commands for downstream clusters. */
export function frrOfVyos({ need, prefer, set }: VyosPlan): string {
  const commands = [...need, ...prefer, ...set].map((line) => line.replaceAll("'", ""));
  const below = (path: string) => commands.flatMap((line) => (line.startsWith(path) ? line.slice(path.length) : []));
  const rules = below("policy prefix-list ").flatMap((line) => {
    const [, list, rule, prefix] = line.match(/^(\S+) rule (\d+) prefix (\S+)$/) ?? [];
    const value = (key: string) => below(`policy prefix-list ${list} rule ${rule} ${key} `);
    return prefix ? `ip prefix-list ${list} seq ${rule} ${value("action")} ${prefix} le ${value("le")}` : [];
  });
  const lines = below("protocols bgp ")
    .filter((line) => !line.startsWith("system-as "))
    .map((line) => {
      const [pattern, text] = bgpLines.find(([each]) => each.test(line)) ?? assert.fail(`unknown command: ${line}`);
      return line.replace(pattern, text);
    });
  const defaults = ["no bgp ebgp-requires-policy", "no bgp default ipv4-unicast"];
  return [...rules, `router bgp ${below("protocols bgp system-as ")}`, ...defaults, ...lines, ""].join("\n");
}
