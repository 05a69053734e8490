/**
 * Starts, stops, marks and migrates VMs without the Pulumi provider. Marks are tags that record why a VM is off or on
 * another host. For a VM with high availability, Proxmox VE only passes a request to its manager, so each step also
 * waits for the result.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm.
 */

import { type Observation, observe } from "../../model/observation.ts";
import { requireWithin, tryUntil } from "../../util/wait.ts";
import type { ProxmoxApi } from "../api.ts";
import { type Client, clientOf } from "../group-access.ts";
import { gapIn, type Inventory, isSameVm, type KnownVm, type ListedGuest, readInventory } from "./vm-inventory.ts";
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
  local_disks?: {
    volid: string;
    cdrom?: number;
    replicate?: number;
    is_cloudinit?: number;
    is_vmstate?: number;
    /** By the name of the snapshot. */
    referenced_in_snapshot?: Record<string, number>;
  }[];
  local_resources?: string[];
  "mapped-resources"?: string[];
}

export type VmConfig = Record<string, string | number | undefined>;

/** Returns a VM's memory. The setting is either a number or `current=<number>`. */
export function memoryMiBOf({ memory = 512 }: VmConfig): number {
  return Number(/\d+/.exec(String(memory))?.[0]);
}

/** How a VM has stopped. */
export type Stop = "clean" | "lost power";

/** Time for a guest to shut down, in seconds. */
export const shutdownSeconds = 180;
/** Time for a start, and for the manager for high availability to act. */
const reactionSeconds = 120;
/** Time for a migration, including the copy of local disks. */
const migrationSeconds = 7200;

export class VmControl {
  readonly api: Client & Pick<ProxmoxApi, "run">;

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

  /** Returns whether the credentials have the privilege to start a VM. */
  mayStart({ vmId, host }: KnownVm): Promise<Observation<boolean>> {
    const path = `/vms/${vmId}`;
    const request = `/access/permissions?${new URLSearchParams({ path })}`;
    return observe(async () => {
      const granted = await clientOf(this.api, host).call<Record<string, object>>("GET", request);
      return "VM.PowerMgmt" in (granted[path] ?? {});
    });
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

  /**
   * Marks a VM as affected by the maintenance of `host`.
   * @param staysOff whether to disable its start at boot too, because the host might reboot several times
   */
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
    await this.leaveHaError(vm);
    await this.api.run("POST", `${pathOf(vm)}/status/start`);
    // The manager for high availability can start it on another host.
    await requireWithin(reactionSeconds, async () => {
      const now = await this.locate(vm);
      if (await this.isRunning(now)) return [];
      return [`VM ${vm.vmId} has not started${now.haState === "error" ? `, see its tasks on ${now.host}` : ""}`];
    });
  }

  /**
   * Shuts the guest down, and cuts its power after the timeout. With a guest agent, Talos drains its node for this request.
   * For an HA VM, the request is sent even if the VM is off, so that the HA manager doesn't start it.
   */
  async shutdown(vm: VmAddress & Pick<ListedGuest, "haState">, timeoutSeconds = shutdownSeconds): Promise<Stop> {
    const state = await this.guestState(vm);
    if (state === "off" && !isManaged(vm)) return "clean";
    const earlier = await observe(() => this.lastShutdown(vm));
    const [startedMs, limit] = [Date.now(), timeoutSeconds + reactionSeconds];
    const parameters = { timeout: String(timeoutSeconds), forceStop: "1" };
    await this.api.run("POST", `${pathOf(vm)}/status/shutdown`, parameters, limit);
    if (!(await this.hasStoppedWithin(vm, limit))) throw new Error(`VM ${vm.vmId} is still running`);
    const terminated = await observe(() => this.wasTerminated(vm, earlier.isKnown ? earlier.value : undefined));
    // Without the log of the task, a shutdown that has used up its timeout counts as a power cut.
    const isCut = terminated.isKnown ? terminated.value : Date.now() - startedMs >= timeoutSeconds * 1000;
    return isCut || state === "paused" ? "lost power" : "clean";
  }

  /** Presses the reset button of a running VM. Requires `VM.PowerMgmt`, like a start. */
  reset(vm: VmAddress): Promise<void> {
    return this.api.run("POST", `${pathOf(vm)}/status/reset`);
  }

  async cutPower(vm: VmAddress): Promise<void> {
    await this.api.run("POST", `${pathOf(vm)}/status/stop`);
    if (!(await this.hasStoppedWithin(vm, reactionSeconds))) throw new Error(`VM ${vm.vmId} is still running`);
  }

  async hasStoppedWithin(vm: VmAddress, seconds: number): Promise<boolean> {
    return (await tryUntil(async () => ((await this.guestState(vm)) === "off" ? [] : ["runs"]), seconds)).length === 0;
  }

  /**
   * Returns whether a shutdown uses the power button if the guest agent does not run. Before Proxmox VE 8.4, the
   * shutdown can wait for the agent until its timeout.
   */
  async detectsStoppedAgent(host: string): Promise<boolean> {
    const { release } = await clientOf(this.api, host).call<{ release: string }>("GET", "/version");
    return Number.parseFloat(release) >= 8.4;
  }

  /** Shuts the guest down and starts the VM with its pending changes. The host finishes it if this process is killed. */
  restart(vm: VmAddress): Promise<void> {
    const parameters = { timeout: String(shutdownSeconds) };
    return this.api.run("POST", `${pathOf(vm)}/status/reboot`, parameters, shutdownSeconds + reactionSeconds);
  }

  /** Migrates a VM with its local disks, live if it runs. @throws Error if it is not on the target afterwards */
  async migrate(vm: VmAddress, target: string): Promise<void> {
    await this.leaveHaError(vm);
    const parameters = { target, online: "1", "with-local-disks": "1" };
    await this.api.run("POST", `${pathOf(vm)}/migrate`, parameters, migrationSeconds);
    const stateOf = async () => {
      const { host, lock, haState } = await this.locate(vm);
      if (lock === "migrate" || haState === "migrate") return "moving";
      return host === target ? "moved" : "unmoved";
    };
    await tryUntil(async () => ((await stateOf()) === "unmoved" ? ["not started"] : []), reactionSeconds);
    await tryUntil(async () => ((await stateOf()) === "moving" ? ["not ended"] : []), migrationSeconds);
    if ((await stateOf()) !== "moved") throw new Error(`Proxmox VE has not migrated VM ${vm.vmId} to ${target}`);
  }

  /**
   * Disables a VM's HA resource if it is in the state `error`, in which the HA manager accepts no other request. This
   * stops the VM if it runs. The next start enables the resource again. Source: github.com/proxmox/pve-ha-manager:
   * src/PVE/HA/Manager.pm.
   */
  async disableAfterHaError({ vmId, host }: KnownVm): Promise<void> {
    const hasError = async () => (await this.locate({ vmId, host })).haState === "error";
    if (!(await hasError())) return;
    await clientOf(this.api, host).call("PUT", `/cluster/ha/resources/vm:${vmId}`, { state: "disabled" });
    await requireWithin(reactionSeconds, async () => ((await hasError()) ? [`VM ${vmId} is in the state error`] : []));
  }

  /** @throws Error if the VM no longer exists, or if its endpoint is down */
  async locate(vm: KnownVm) {
    const inventory = await readInventory(clientOf(this.api, vm.host));
    const guest = inventory.guests.find((each) => isSameVm(each, vm));
    if (!guest) throw new Error(gapIn(inventory) ?? `VM ${vm.vmId} no longer exists`);
    return guest;
  }

  /** Returns the power state of the guest. During a backup, QEMU keeps running after its guest has shut down. */
  private async guestState(vm: VmAddress): Promise<"off" | "paused" | "running"> {
    const { status, qmpstatus = "" } = await this.api.call<Record<string, string>>(
      "GET",
      `${pathOf(vm)}/status/current`,
    );
    if (status === "stopped" || qmpstatus === "shutdown") return "off";
    return ["paused", "suspended", "prelaunch"].includes(qmpstatus) ? "paused" : "running";
  }

  /** Returns the ID of the last task that has shut a VM down, also on behalf of high availability. */
  private async lastShutdown({ host, vmId }: VmAddress): Promise<string | undefined> {
    const query = `vmid=${vmId}&typefilter=qmshutdown&source=all&limit=1`;
    return (await this.api.call<{ upid: string }[]>("GET", `/nodes/${host}/tasks?${query}`))[0]?.upid;
  }

  /**
   * Returns whether the last shutdown has cut the power. Such a task succeeds, so only its log shows that.
   * Source: src/PVE/QemuServer.pm (`_do_vm_stop`).
   */
  private async wasTerminated(vm: VmAddress, earlierTask: string | undefined): Promise<boolean> {
    const task = await this.lastShutdown(vm);
    if (task === undefined || task === earlierTask) return false;
    const log = await this.api.call<{ t: string }[]>("GET", `/nodes/${vm.host}/tasks/${encodeURIComponent(task)}/log`);
    return log.some(({ t }) => t.includes("terminating now"));
  }

  /** Clears the HA state `error` of a stopped VM. A running VM is skipped, because this would stop it. */
  private async leaveHaError(vm: VmAddress): Promise<void> {
    if (!(await this.isRunning(vm))) await this.disableAfterHaError(vm);
  }

  /**
   * Changes a VM's marks and other settings. The digest makes the request fail if another tool has changed the VM since
   * it was read.
   */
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

/** Returns whether high availability wants a VM to run. */
export function isManaged({ haState }: Pick<ListedGuest, "haState">): boolean {
  return haState !== undefined && !["stopped", "disabled", "error"].includes(haState);
}

/** Returns the names of the settings that wait for the next start. */
export function pendingKeys(settings: readonly Setting[]): string[] {
  const isPending = ({ value, pending, delete: isDeleted }: Setting) =>
    isDeleted || (pending !== undefined && String(pending) !== String(value));
  return settings.flatMap((setting) => (isPending(setting) ? setting.key : [])).sort();
}

export function pathOf({ host, vmId }: VmAddress): string {
  return `/nodes/${host}/qemu/${vmId}`;
}
