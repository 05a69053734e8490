/**
 * Starts, stops, marks and migrates VMs without the provider. For a VM with high availability, Proxmox VE only passes a
 * request to its manager, so each step also waits for the result.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm.
 */
import { requireWithin, waitUntil } from "../wait.ts";
import type { ProxmoxApi } from "./api.ts";
import { type Inventory, readInventory } from "./vm-inventory.ts";
import { type Marks, marksIn, tagsIn, withMarks } from "./vm-marks.ts";

export interface VmAddress {
  vmId: number;
  host: string;
}

/** A setting whose new value waits for the next start of the VM. */
export interface Setting {
  key: string;
  value?: string | number;
  pending?: string | number;
  delete?: number;
}

/** Resources that tie a VM to its host. */
export interface Preconditions {
  /** Problems by host; empty for a host without any. */
  not_allowed_nodes?: Record<string, Record<string, unknown>>;
  local_disks?: { volid: string; cdrom?: number }[];
  local_resources?: string[];
  "mapped-resources"?: string[];
}

export type VmConfig = Record<string, string | number | undefined>;

/** Time for a guest to shut down, in seconds. */
export const shutdownSeconds = 180;
/** Time for a start, and for the manager for high availability to act. */
const reactionSeconds = 120;
/** Includes the copy of local disks. */
const migrationSeconds = 7200;

export class VmControl {
  readonly api: Pick<ProxmoxApi, "call" | "run">;

  constructor(api: VmControl["api"]) {
    this.api = api;
  }

  inventory(): Promise<Inventory> {
    return readInventory(this.api);
  }

  /** Returns the configuration that the VM runs with. */
  config(vm: VmAddress): Promise<VmConfig> {
    return this.api.call("GET", `${pathOf(vm)}/config?current=1`);
  }

  async isRunning(vm: VmAddress): Promise<boolean> {
    return (await this.api.call<{ status: string }>("GET", `${pathOf(vm)}/status/current`)).status !== "stopped";
  }

  /** Returns all settings. Unlike `config`, which the provider reads, it tells pending values from applied ones. */
  settings(vm: VmAddress): Promise<Setting[]> {
    return this.api.call("GET", `${pathOf(vm)}/pending`);
  }

  preconditions(vm: VmAddress): Promise<Preconditions> {
    return this.api.call("GET", `${pathOf(vm)}/migrate`);
  }

  async cpuModel(host: string): Promise<string | undefined> {
    return (await this.api.call<{ cpuinfo?: { model?: string } }>("GET", `/nodes/${host}/status`)).cpuinfo?.model;
  }

  /** @param staysOff whether the VM must no longer start at boot, because its host can reboot several times */
  markMaintenance(vm: VmAddress, host: string, staysOff: boolean): Promise<void> {
    return this.change(vm, ({ onboot }) =>
      staysOff && Number(onboot)
        ? [{ maintainedHost: host, startsAtBoot: true }, { onboot: "0" }]
        : [{ maintainedHost: host }],
    );
  }

  unmarkMaintenance(vm: VmAddress): Promise<void> {
    const none = { maintainedHost: undefined, startsAtBoot: false };
    return this.change(vm, ({ tags }) => (marksIn(tagsIn(tags), []).startsAtBoot ? [none, { onboot: "1" }] : [none]));
  }

  markShutdown(vm: VmAddress, isShutDown: boolean): Promise<void> {
    return this.change(vm, () => [{ isShutDown }]);
  }

  async start(vm: VmAddress): Promise<void> {
    if (await this.isRunning(vm)) return;
    await this.api.run("POST", `${pathOf(vm)}/status/start`);
    // The manager for high availability can start it on another host.
    await requireWithin(reactionSeconds, async () =>
      (await this.isRunning(await this.locate(vm))) ? [] : [`VM ${vm.vmId} has not started`],
    );
  }

  /** Shuts the guest down, and cuts its power after the timeout. Talos does not drain its node for this request. */
  async shutdown(vm: VmAddress, timeoutSeconds = shutdownSeconds): Promise<void> {
    if (!(await this.isRunning(vm))) return;
    const limit = timeoutSeconds + reactionSeconds;
    const parameters = { timeout: String(timeoutSeconds), forceStop: "1" };
    await this.api.run("POST", `${pathOf(vm)}/status/shutdown`, parameters, limit);
    await requireWithin(limit, async () => ((await this.isRunning(vm)) ? [`VM ${vm.vmId} is still running`] : []));
  }

  /** Shuts the guest down and starts the VM with its pending changes. The host finishes it if this process is killed. */
  restart(vm: VmAddress): Promise<void> {
    const parameters = { timeout: String(shutdownSeconds) };
    return this.api.run("POST", `${pathOf(vm)}/status/reboot`, parameters, shutdownSeconds + reactionSeconds);
  }

  /** Migrates a VM with its local disks, live if it runs. @throws Error if it is not on the target afterwards */
  async migrate(vm: VmAddress, target: string): Promise<void> {
    const parameters = { target, online: "1", "with-local-disks": "1" };
    await this.api.run("POST", `${pathOf(vm)}/migrate`, parameters, migrationSeconds);
    const stateOf = async () => {
      const { host, lock, haState } = await this.locate(vm);
      if (lock === "migrate" || haState === "migrate") return "moving";
      return host === target ? "moved" : "unmoved";
    };
    await waitUntil(async () => ((await stateOf()) === "unmoved" ? ["not started"] : []), reactionSeconds);
    await waitUntil(async () => ((await stateOf()) === "moving" ? ["not ended"] : []), migrationSeconds);
    if ((await stateOf()) !== "moved") throw new Error(`Proxmox VE has not migrated VM ${vm.vmId} to ${target}`);
  }

  /** @throws Error if the VM no longer exists */
  async locate({ vmId }: Pick<VmAddress, "vmId">) {
    const guest = (await this.inventory()).guests.find((each) => each.vmId === vmId);
    if (!guest) throw new Error(`VM ${vmId} no longer exists`);
    return guest;
  }

  /** The digest makes the request fail if another tool has changed the VM since it was read. */
  private async change(vm: VmAddress, changesOf: (config: VmConfig) => [Marks, Record<string, string>?]) {
    const config = await this.config(vm);
    const [marks, others = {}] = changesOf(config);
    const before = tagsIn(config.tags).sort().join(";");
    const tags = withMarks(tagsIn(config.tags), marks).join(";");
    if (tags === before && Object.keys(others).length === 0) return;
    const parameters = { ...(tags ? { tags } : { delete: "tags" }), ...others, digest: String(config.digest) };
    await this.api.call("PUT", `${pathOf(vm)}/config`, parameters);
  }
}

/** Returns the names of the settings that wait for the next start. */
export function pendingKeys(settings: readonly Setting[]): string[] {
  const isPending = ({ value, pending, delete: isDeleted }: Setting) =>
    isDeleted || (pending !== undefined && String(pending) !== String(value));
  return settings.flatMap((setting) => (isPending(setting) ? setting.key : [])).sort();
}

function pathOf({ host, vmId }: VmAddress): string {
  return `/nodes/${host}/qemu/${vmId}`;
}
