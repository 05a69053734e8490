/**
 * Allows one VM at a time to create or delete volumes on a storage. Each volume takes the storage's lock, for which
 * Proxmox VE only waits ten seconds, and Pulumi's provider does not repeat a failed task.
 * Source: github.com/proxmox/pve-storage, src/PVE/Storage/Plugin.pm (`cluster_lock_storage`).
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { storagesOf, type VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import { throwIfStopped } from "../../../util/run-tool.ts";
import { Lock } from "../../guards/lock.ts";

const pollMs = 1000;
/** Limits how long a VM holds its storage locks if no hook releases them, as when Pulumi refuses the step. */
const maxPolls = 300;

export class StorageQueue {
  private readonly api: Pick<ProxmoxApi, "of">;
  private readonly storages: Record<string, { shared: boolean }>;
  private readonly locks = new Map<string, Lock>();
  /** Release functions, by the URN of the VM. */
  private readonly turns = new Map<string, (() => void)[]>();

  constructor(api: StorageQueue["api"], storages: StorageQueue["storages"]) {
    this.api = api;
    this.storages = storages;
  }

  /**
   * Waits until no other VM uses the storages of this one.
   * @param isDone returns whether the turn can end before {@link leave}. @default it cannot
   */
  async enter(urn: string, vm: VmValues, isDone?: () => Promise<boolean>): Promise<void> {
    const host = String(vm.nodeName);
    const keys = [...storagesOf(vm).values()].map(
      (storage) => `${this.storages[storage]?.shared === false ? host : this.api.of(host).hosts[0]}/${storage}`,
    );
    const turn: (() => void)[] = [];
    // A fixed order prevents deadlocks.
    for (const key of new Set(keys.sort())) {
      const lock = this.locks.get(key) ?? new Lock();
      this.locks.set(key, lock);
      turn.push(await lock.acquire());
    }
    this.turns.set(urn, turn);
    const watch = async () => {
      for (let poll = 0; poll < maxPolls; poll += 1) {
        throwIfStopped();
        await sleep(pollMs, undefined, { ref: false });
        if (this.turns.get(urn) !== turn || (await isDone?.())) return;
      }
    };
    const end = () => this.turns.get(urn) === turn && this.leave(urn);
    void watch().then(end, end);
  }

  leave(urn: string): void {
    for (const release of this.turns.get(urn) ?? []) release();
    this.turns.delete(urn);
  }
}
