/**
 * Firmware of empty machines that boot from the network, and the Tinkerbell that answers it.
 * Source: github.com/tinkerbell/tinkerbell, v0.25.0: smee/internal/dhcp/ and smee/internal/ipxe/script/.
 */
import type { Clusters } from "../kubernetes/clusters.ts";
import type { World } from "../world/world.ts";
import type { Yaml } from "./interface.ts";
import type { Machines } from "./machines.ts";
import type { Machine } from "./state.ts";

const attempt = "talos.netboot";
const attemptMs = 30_000;
const factoryScript = /^chain .*\/pxe\/(?<schematic>[0-9a-f]{64})\/(?<talosVersion>v[^/]+)\/metal-/m;

/** Returns a function that starts the attempts of a machine without a system. */
export function openNetboot(world: World, machines: Machines, kubernetes: () => Clusters | undefined) {
  world.clock.handle(attempt, (key) => {
    const machine = machines.get(key);
    if (machine?.phase === "booting" && !machine.installed && !boot(machine)) start(key);
  });
  return start;

  function start(key: string): void {
    world.clock.cancel(attempt, key);
    world.clock.schedule(attemptMs, attempt, key);
  }

  function boot({ hardware }: Machine): boolean {
    const [port, ...others] = servedPorts().filter(({ dhcp }) => `metal/${dhcp?.mac}` === hardware.key);
    // Smee ignores a MAC address that several objects have.
    const script = others.length === 0 && port?.netboot?.allowPXE ? port.netboot.ipxe?.contents : undefined;
    const { schematic, talosVersion } = factoryScript.exec(script ?? "")?.groups ?? {};
    if (!schematic || !talosVersion) return false;
    const addresses = port.dhcp.ip ? [port.dhcp.ip.address] : hardware.addresses;
    world.record("machine.netboot", hardware.key, { talos: talosVersion, schematic });
    machines.powerOff(hardware.key);
    machines.powerOn({ ...hardware, addresses, bootImage: { talosVersion, schematic, platform: "metal" } });
    return true;
  }

  /** Returns the interfaces in the Hardware of all clusters in which Tinkerbell runs. */
  function servedPorts(): Yaml[] {
    const running = machines.all().flatMap(({ phase, active }) => (phase === "running" && active?.clusterId) || []);
    return [...new Set(running)].flatMap((clusterId) => {
      const hardware = kubernetes()?.list(clusterId, "hardware.tinkerbell.org") ?? [];
      const runsIn = (namespace = "") => kubernetes()?.api(clusterId).runs(`Deployment.apps/${namespace}/tinkerbell`);
      return hardware.flatMap(({ metadata, spec }) => (runsIn(metadata.namespace) && spec.interfaces) || []);
    });
  }
}
