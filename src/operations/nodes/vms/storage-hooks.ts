/** Hooks that lock each storage for one VM at a time, its "turn", and report volumes that a deletion has left. */
import * as pulumi from "@pulumi/pulumi";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { blockingVolume, freeingHint, undeletedVolumes } from "../../../proxmox/leftover-volumes.ts";
import { devicesDiffer } from "../../../proxmox/vms/vm-changes.ts";
import { requireDeletable } from "../../../proxmox/vms/vm-lock.ts";
import { addressOf, cloudInit, storagesOf } from "../../../proxmox/vms/vm-volumes.ts";
import { endsWithEngine } from "../../hooks/ends-with-engine.ts";
import { hookLog, resourceHook } from "../../hooks/hooks.ts";
import { observeConfig } from "../../observed/vm-devices.ts";
import { StorageQueue } from "./storage-queue.ts";

/**
 * Adds the hooks to all VMs. Must be called after all other hooks were added, so that a VM takes its storage locks in
 * its last `before` hook. If a later hook failed, nothing would release them.
 * @returns the function to call right before a VM's deletion. For a removed VM, Pulumi only calls the hooks that the
 * state lists, so the caller must call it from a hook that older states have too
 */
export function registerStorageHooks(
  api: ProxmoxApi,
  storages: Record<string, { shared: boolean }>,
): pulumi.ResourceHookFunction {
  const queue = new StorageQueue(api, storages);
  const [warn, report] = [hookLog("warn"), hookLog("info")];
  const create = resourceHook("storage-create", ({ urn, newInputs = {} }) =>
    // End the turn once the VM exists and is unlocked, because its start needs no storage lock.
    queue.enter(urn, newInputs, async () => {
      const config = await observeConfig(api, addressOf(newInputs));
      return config.isKnown && !config.value.lock;
    }),
  );
  const update = resourceHook("storage-update", async ({ urn, oldOutputs = {}, newInputs = {} }) => {
    if (devicesDiffer(oldOutputs.disks, newInputs.disks)) await queue.enter(urn, newInputs);
  });
  const done = resourceHook("storage-done", ({ urn }) => queue.leave(urn));
  const deleted = resourceHook("storage-deleted", async ({ urn, name, oldOutputs }) => {
    queue.leave(urn);
    const vm = addressOf(oldOutputs);
    // Ignore a failed check: the VM is deleted in any case, and a later creation names a volume that blocks it.
    const left = await observe(() => undeletedVolumes(api, vm));
    if (left.isKnown && left.value.length > 0)
      warn(`Proxmox VE could not delete all volumes of ${name}; ${freeingHint(left.value, vm.host)}`);
  });
  const failed = new pulumi.ErrorHook("storage-failed", ({ urn, name, newInputs, errors }) => {
    queue.leave(urn);
    const { vmId, host } = addressOf(newInputs);
    const volume = blockingVolume(vmId, storagesOf(newInputs).get(cloudInit) ?? "", errors.join());
    if (volume) warn(`a leftover volume blocks the VM of ${name}; ${freeingHint([volume], host)}`);
    return false;
  });
  pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
    if (type !== types.vm) return undefined;
    const { hooks: others = {} } = opts;
    const hooks: pulumi.ResourceHookBinding = {
      ...others,
      beforeCreate: [...(others.beforeCreate ?? []), create],
      beforeUpdate: [...(others.beforeUpdate ?? []), update],
      afterCreate: [done, ...(others.afterCreate ?? [])],
      afterUpdate: [done, ...(others.afterUpdate ?? [])],
      afterDelete: [deleted, ...(others.afterDelete ?? [])],
      onError: [failed, ...(others.onError ?? [])],
    };
    return { props, opts: { ...opts, hooks } };
  });
  return endsWithEngine(async ({ urn, name, oldOutputs = {} }) => {
    const vm = addressOf(oldOutputs);
    await requireDeletable(api, vm, `${name} was not deleted`, report);
    await queue.enter(urn, oldOutputs, async () => !(await observeConfig(api, vm)).isKnown);
  });
}
