/**
 * Finds the guests that refer to a VNet or a file. Proxmox VE allows deleting either while it is in use, and the guest
 * then no longer starts.
 * Source: github.com/proxmox/pve-network, src/PVE/Network/SDN/VnetPlugin.pm (`on_delete_hook` only looks for subnets);
 * github.com/proxmox/pve-manager, PVE/API2/Cluster.pm (`resources` omits guests without `VM.Audit`).
 */
import { orrery } from "../config/command-name.ts";
import { messageOf } from "../model/message.ts";
import { mapConcurrently } from "../model/worker-pool.ts";
import type { Client } from "./group-access.ts";
import { type ConfiguredGuest, GuestConfigs } from "./vms/guest-configs.ts";
import type { VmConfig } from "./vms/vm-control.ts";
import { gapIn, type ListedGuest, readInventory } from "./vms/vm-inventory.ts";

const parallelReads = 8;

/** Returns `VM 200 "nas"`. */
export function describeGuest({ isVm, isTemplate, vmId, name }: ListedGuest): string {
  return `${isTemplate ? "template" : isVm ? "VM" : "container"} ${vmId}${name ? ` "${name}"` : ""}`;
}

/** Returns why the list of guests can be incomplete; undefined if it is complete. @param api of one Proxmox cluster */
export async function hiddenGuestsProblem(api: Client): Promise<string | undefined> {
  const granted = await api.call<Record<string, Record<string, number>>>("GET", "/access/permissions?path=/vms");
  // The value is 1 if the privilege propagates to the guests.
  return granted["/vms"]?.["VM.Audit"] ? undefined : "the API token lacks `VM.Audit` on /vms";
}

/** Returns the bridges and VNets of a guest's network devices. */
export function bridgesIn(config: VmConfig): string[] {
  const devices = Object.entries(config).filter(([key]) => /^net\d+$/.test(key));
  return devices.flatMap(([, text]) => /(?:^|,)bridge=([^,]+)/.exec(String(text))?.[1] ?? []);
}

/** Returns the IDs of the files in a VM's CD drives. */
export function mediaIn(config: VmConfig): string[] {
  const drives = Object.entries(config).filter(([key]) => /^(ide|sata|scsi)\d+$/.test(key));
  const options = drives.map(([, text]) => String(text).split(",")).filter((each) => each.includes("media=cdrom"));
  return options.map(([file = ""]) => file.replace(/^file=/, ""));
}

interface References {
  found: { guest: ListedGuest; names: string[] }[];
  /** Guests that cannot be read. */
  unread: ConfiguredGuest[];
  /** Why guests can be missing from the list. */
  gaps: string[];
}

/**
 * Reads what guests refer to: now, and after their next start.
 * @param namesIn {@link bridgesIn} or {@link mediaIn}
 * @throws Error if the guests cannot be listed
 */
export async function readReferences(
  api: Client,
  namesIn: (config: VmConfig) => string[],
  isRelevant: (guest: ListedGuest) => boolean,
): Promise<References> {
  const gapOf = (group: Client) =>
    hiddenGuestsProblem(group).then(
      (problem) => problem && `${problem}; run the script of \`${orrery("tokens")}\` on a host`,
      messageOf,
    );
  const [inventory, ...hidden] = await Promise.all([readInventory(api), ...(api.groups ?? [api]).map(gapOf)]);
  const guests = await new GuestConfigs(api, inventory).read(inventory.guests.filter(isRelevant));
  const references: References = {
    found: [],
    unread: [],
    gaps: [gapIn(inventory), ...hidden].flatMap((gap) => gap ?? []),
  };
  const read = await mapConcurrently(guests, parallelReads, async (guest) => {
    const { config, status, host, isVm, vmId } = guest;
    if (!config) return { guest };
    try {
      // A running guest keeps a device whose change is pending, so its current configuration is read too.
      const path = `/nodes/${host}/${isVm ? "qemu" : "lxc"}/${vmId}/config?current=1`;
      const current = status === "stopped" ? {} : await api.call<VmConfig>("GET", path);
      return { guest, names: [...namesIn(config), ...namesIn(current)] };
    } catch (error) {
      return { guest: { ...guest, problem: messageOf(error) } };
    }
  });
  for (const { guest, names } of read) {
    if (names) references.found.push({ guest, names });
    else references.unread.push(guest);
  }
  return references;
}

/** Returns the guests that refer to a name, as {@link describeGuest} does. */
export function usersOf({ found }: Pick<References, "found">, name: string): string[] {
  return found.flatMap(({ guest, names }) => (names.includes(name) ? describeGuest(guest) : []));
}

/** Returns why further guests can refer to an object, and how to find out; undefined if all guests were read. */
export function blindSpot({ unread, gaps }: References): string | undefined {
  if (gaps.length > 0) return gaps[0];
  const reasons = [...Map.groupBy(unread, ({ problem }) => problem)].map(
    ([problem, guests]) => `${guests.map(describeGuest).join(", ")} cannot be read (${problem})`,
  );
  return reasons.length > 0 ? `${reasons.join(", and ")}; try again when all hosts answer` : undefined;
}
