/**
 * Conditions for the services of official extensions. Talos waits for all services of its image while it boots. If one
 * does not start, the machine stays in the stage `booting`, and reboots after 70 minutes.
 * Source: github.com/siderolabs/extensions, v1.11.5 to v1.14.0-rc.1: `depends` of each service; github.com/siderolabs/talos,
 * v1.13.9: internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer_tasks.go (`StartAllServices`).
 */

import type { Release } from "../../config/index.ts";
import { talosHas } from "../../config/talos-versions.ts";

export const guestAgent = "siderolabs/qemu-guest-agent";

export const nvidiaGpu = "an NVIDIA GPU";
export const qemuGuest = "a VM of QEMU";
const guests = { qemu: qemuGuest, hyperV: "a VM of Hyper-V", vmware: "a VM of VMware", xen: "a VM of Xen" };

/** Returns whether the hardware that an extension needs is a kind of VM. */
export function isGuest(hardware: string): boolean {
  return Object.values(guests).includes(hardware);
}

export interface ExtensionNeeds {
  /** Kind of machine or device, as text for messages. */
  hardware?: string;
  /** Kernel module that the machine configuration must load. */
  module?: string;
  /** Name of an `ExtensionServiceConfig`. */
  configuration?: string;
  /** Name of an `EtcFileConfig`. */
  file?: string;
}

/**
 * From Talos 1.14 on, multipathd waits for its configuration file. On earlier versions, it starts without one.
 * Source: github.com/siderolabs/talos, v1.14.0: hack/release.toml, "Multipath Configuration".
 */
export const multipath = { service: "multipathd", file: "multipath.conf" } as const;

const configured = [
  "bird2",
  "cloudflared",
  "lldpd",
  "nebula",
  "netbird",
  "newt",
  "nut-client",
  "tailscale",
  "zerotier",
];

const official: [name: RegExp, needs: ExtensionNeeds][] = [
  [/^qemu-guest-agent$/, { hardware: qemuGuest }],
  [/^hyperv-guest-agent$/, { hardware: guests.hyperV }],
  [/^(vmtoolsd-guest-agent|talos-vmtoolsd)$/, { hardware: guests.vmware }],
  [/^(xen-guest-agent|xe-guest-utilities)$/, { hardware: guests.xen }],
  [/^nvidia-(container-toolkit|fabric-?manager)/, { hardware: nvidiaGpu, module: "nvidia" }],
  // These drivers have no service, but are large and of no use without the device.
  [/^(nvidia-|nonfree-kmod-nvidia)/, { hardware: nvidiaGpu }],
  [/^zfs$/, { module: "zfs" }],
  [/^cachefilesd$/, { module: "cachefiles" }],
];

/** Returns what an extension needs on its node. The only known custom extension is that of the BGP speaker FRR. */
export function needsOf(
  extension: string,
  { bgpSpeaker, talos }: Pick<Release, "bgpSpeaker" | "talos">,
): ExtensionNeeds {
  if (bgpSpeaker === "frr" && /\bfrr\b/.test(extension)) return { configuration: "frr" };
  const [, name = ""] = /^siderolabs\/(.+)$/.exec(extension) ?? [];
  if (configured.includes(name)) return { configuration: name };
  if (name === "multipath-tools" && talosHas(talos, "multipathFile")) return { file: multipath.file };
  return official.find(([pattern]) => pattern.test(name))?.[1] ?? {};
}

/** Returns the name of the service of a release's BGP speaker; undefined if it has none. */
export function speakerService({ bgpSpeaker }: Pick<Release, "bgpSpeaker">): string | undefined {
  return { frr: "frr", bird: "bird2", none: undefined }[bgpSpeaker];
}
