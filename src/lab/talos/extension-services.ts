/**
 * Services of system extensions. A boot only finishes once all have started.
 * Source: github.com/siderolabs/extensions, v1.13.9: `depends` of each service; github.com/siderolabs/talos, v1.13.9:
 * internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer_tasks.go (`StartAllServices`, `BootTimeout`).
 */

import { parse } from "yaml";
import { talosHas } from "../../config/talos-versions.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import type { World } from "../world/world.ts";
import { schematicOfInstaller } from "./installers.ts";
import type { Machine } from "./state.ts";

type Condition = (machine: Machine) => boolean;

const device =
  (name: string): Condition =>
  ({ hardware }) =>
    hardware.devices?.some((each) => each.startsWith(name)) === true;
const module =
  (name: string): Condition =>
  ({ active }) =>
    active?.kernelModules?.includes(name) === true;
const configuration =
  (name: string): Condition =>
  ({ active }) =>
    active?.extensionServices.includes(name) === true;
/** Source: github.com/siderolabs/talos, v1.14.0: hack/release.toml, "Multipath Configuration". */
const multipathFile: Condition = ({ active, installed }) =>
  (installed !== undefined && !talosHas(installed.talosVersion, "multipathFile")) ||
  active?.etcFiles?.includes("multipath.conf") === true;

const configured = "bird2 cloudflared lldpd nebula netbird newt nut-client tailscale zerotier".split(" ");

/** Services by the start of their extension's name. */
const services: [extension: string, service: string, ...conditions: Condition[]][] = [
  ["qemu-guest-agent", "qemu-guest-agent", device("org.qemu.guest_agent.0")],
  ["hyperv-guest-agent", "hyperv-kvp", device("hv_kvp")],
  ["nvidia-container-toolkit", "nvidia-persistenced", device("10de:"), module("nvidia")],
  ["nvidia-fabricmanager", "nvidia-fabricmanager", device("10de:"), module("nvidia")],
  ["zfs", "zfs-service", module("zfs")],
  ["multipath-tools", "multipathd", multipathFile],
  ...configured.map((name): (typeof services)[number] => [name, name, configuration(name)]),
];

/** Returns the services of a machine's system that cannot start. The lab only knows the content of a factory's images. */
export function waitingServices(world: World, machine: Machine): string[] {
  const schematic = world.state.parts.talos?.schematics[schematicOfInstaller(machine.installed?.image ?? "") ?? ""];
  const extensions = extensionsOf(schematic);
  return services.flatMap(([extension, service, ...conditions]) =>
    extensions.some((name) => name.startsWith(`siderolabs/${extension}`)) &&
    !conditions.every((holds) => holds(machine))
      ? `ext-${service}`
      : [],
  );
}

export function etcFilesOf(text: string): string[] {
  return documentsOf(text).flatMap(({ kind, name }) => (kind === "EtcFileConfig" ? String(name) : []));
}

const known = new Map<string, string[]>();

function extensionsOf(schematic = ""): string[] {
  const names = known.get(schematic) ?? parse(schematic)?.customization?.systemExtensions?.officialExtensions ?? [];
  known.set(schematic, names);
  return names;
}
