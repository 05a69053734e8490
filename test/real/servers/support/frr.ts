/** FRR on a machine, as a router or a Proxmox host. */
import assert from "node:assert/strict";
import type { VyosPlan } from "../../../../src/features/router/resources/router-vyos.ts";
import { eventually } from "../servers.ts";
import type { Machine } from "./machine.ts";

const vtysh = ["vtysh", "--config_dir", "/run/frr"];

/** Starts FRR, and loads a configuration. Fails if FRR rejects a line. */
export async function startFrr(machine: Machine, configuration: string, profile: string): Promise<void> {
  // The unpacked package has no rules for PAM in /etc, with which vtysh would admit root.
  machine.run(["sh", "-c", "mkdir /run/frr && echo username root nopassword >/run/frr/vtysh.conf"]);
  for (const daemon of ["zebra", "bgpd"]) {
    machine.start([daemon, "--vty_port", "0", "--config_file", "/dev/null", "--profile", profile, "--log", "stdout"]);
    await eventually(() => assert.match(machine.run([...vtysh, "--daemon", daemon, "-c", "show version"]), /FRR/));
  }
  machine.run(["tee", "/run/frr/added.conf"], configuration);
  machine.run([...vtysh, "--inputfile", "/run/frr/added.conf"]);
}

/** Returns the ASNs of the neighbors with an established session. */
export function neighborAsns(machine: Machine): number[] {
  const all = JSON.parse(machine.run([...vtysh, "-c", "show bgp neighbors json"]));
  return Object.values<{ bgpState: string; remoteAs: number }>(all)
    .filter(({ bgpState }) => bgpState === "Established")
    .map(({ remoteAs }) => remoteAs);
}

/** Returns the destinations of the kernel's routes that FRR has learned by BGP, sorted. */
export function learnedRoutes(machine: Machine): string[] {
  const routes = ["-4", "-6"].flatMap((family) => JSON.parse(machine.ip(`${family} -json route show proto bgp`)));
  return routes.map(({ dst }) => dst).sort();
}

type Translation = [command: RegExp, lines: string];

const peer = String.raw`^(?:peer-group|neighbor) (\S+)`;

function inFamily(command: string, line: string): Translation {
  return [
    new RegExp(String.raw`${peer} address-family (\w+)-unicast ${command}`),
    `address-family $2 unicast\nneighbor $1 ${line}\nneighbor $1 activate\nexit`,
  ];
}

/** Lines of `router bgp` by the command of VyOS, in their order. Source: vyos/vyos-1x, data/templates/frr/bgpd.frr.j2. */
const bgpLines: Translation[] = [
  [/^address-family (\w+)-unicast maximum-paths ebgp (\d+)/, "address-family $1 unicast\nmaximum-paths $2\nexit"],
  [/^neighbor \S+ peer-group .*/, "$&"],
  [new RegExp(`${peer} (remote-as|bfd|capability|description|ttl-security|timers)`), "neighbor $1 $2"],
  [/^neighbor (\S+) interface source-interface/, "neighbor $1 interface"],
  inFamily(String.raw`weight (\d+)`, "weight $3"),
  inFamily("default-originate", "default-originate"),
  inFamily(String.raw`(route-map|prefix-list) import (\S+)`, "$3 $4 in"),
  [/^listen .*/, "bgp $&"],
  [/^parameters (bestpath .*)/, "bgp $1"],
];

/** Returns the configuration that VyOS writes for FRR from the commands for BGP. */
export function frrOfVyos({ need, prefer, set }: VyosPlan): string {
  const commands = [...need, ...prefer, ...set].map((line) => line.replaceAll("'", ""));
  const below = (path: string) => commands.flatMap((line) => (line.startsWith(path) ? line.slice(path.length) : []));
  const bgp = below("protocols bgp ")
    .filter((line) => !/^system-as | timers holdtime /.test(line))
    .map((line) =>
      line.replace(/^(.* timers) keepalive (\d+)/, (_, timers, keepalive) =>
        [timers, keepalive, ...below(`protocols bgp ${timers} holdtime `)].join(" "),
      ),
    );
  const unknown = bgp.filter((line) => !bgpLines.some(([pattern]) => pattern.test(line)));
  assert.deepEqual(unknown, [], "unknown commands");
  return [
    ...below("policy ").flatMap((line) => policyLines(line, below)),
    `router bgp ${below("protocols bgp system-as ")}`,
    ...["no bgp ebgp-requires-policy", "no bgp default ipv4-unicast", "no bgp network import-check"],
    ...new Set(below("protocols bgp peer-group ").map((line) => `neighbor ${line.split(" ")[0]} peer-group`)),
    ...bgpLines.flatMap(([pattern, text]) =>
      bgp.filter((line) => pattern.test(line)).map((line) => line.replace(pattern, text)),
    ),
    "",
  ].join("\n");
}

/** Returns the lines of a rule for the command that sets its action. Source: data/templates/frr/policy.frr.j2. */
function policyLines(command: string, below: (path: string) => string[]): string[] {
  const [, kind, name, rule, action] = command.match(/^(\S+) (\S+) rule (\d+) action (\S+)$/) ?? [];
  if (!kind) return [];
  const values = (key: string) => below(`policy ${kind} ${name} rule ${rule} ${key} `);
  if (kind === "route-map") {
    const changes = ["ip", "ipv6"].flatMap((ip) =>
      values(`set ${ip}-next-hop`).map((value) => `set ${ip} next-hop ${value}`),
    );
    return [`route-map ${name} ${action} ${rule}`, ...changes, "exit"];
  }
  const range = [...values("prefix"), ...values("le").map((length) => `le ${length}`)].join(" ");
  return [`${kind === "prefix-list6" ? "ipv6" : "ip"} prefix-list ${name} seq ${rule} ${action} ${range}`];
}
