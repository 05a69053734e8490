/** Reads the configurations of VMs and containers. The list of guests has neither their identities nor their devices. */
import { messageOf } from "../../model/message.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import { proxmoxFailedWith } from "../errors.ts";
import type { Client } from "../group-access.ts";
import type { VmConfig } from "./vm-control.ts";
import { type Inventory, isHostOffline, type ListedGuest } from "./vm-inventory.ts";

export interface ConfiguredGuest extends ListedGuest {
  /** The guest's configuration, including its pending changes. @default it cannot be read */
  config?: VmConfig;
  /** Why it cannot be read. */
  problem?: string;
}

/** Limits the load on pveproxy, which has three workers, and also forwards the requests for other hosts. */
const parallelReads = 8;

/** The configurations of an inventory's guests. Each is read once, so create a new one for a later decision. */
export class GuestConfigs {
  readonly inventory: Inventory;
  private readonly api: Client;
  private readonly reads = new Map<ListedGuest, Promise<ConfiguredGuest>>();

  constructor(api: Client, inventory: Inventory) {
    this.api = api;
    this.inventory = inventory;
  }

  /** @param guests of the inventory. @default all */
  read(guests: readonly ListedGuest[] = this.inventory.guests): Promise<ConfiguredGuest[]> {
    return mapConcurrently(guests, parallelReads, (guest) => {
      const read = this.reads.get(guest) ?? this.readOne(guest);
      this.reads.set(guest, read);
      return read;
    });
  }

  private async readOne(guest: ListedGuest): Promise<ConfiguredGuest> {
    const { host, isVm, vmId } = guest;
    if (isHostOffline(this.inventory, host)) return { ...guest, problem: `its host ${host} is offline` };
    try {
      return { ...guest, config: await this.request(`/nodes/${host}/${isVm ? "qemu" : "lxc"}/${vmId}/config`) };
    } catch (error) {
      const hasLeft = proxmoxFailedWith(error, "missing-object");
      return { ...guest, problem: hasLeft ? `it has just left ${host}` : messageOf(error) };
    }
  }

  /** A preview changes no guest, so its decisions share each response. A failed request is sent again. */
  private request(path: string): Promise<VmConfig> {
    const shared = this.api.previewReads;
    const read = (shared?.get(path) as Promise<VmConfig> | undefined) ?? this.api.call<VmConfig>("GET", path);
    shared?.set(path, read);
    // biome-ignore lint/plugin: the caller gets the error
    read.catch(() => shared?.delete(path));
    return read;
  }
}
