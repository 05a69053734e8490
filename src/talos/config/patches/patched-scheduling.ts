import type { ClusterConfig } from "../../../config/index.ts";
import { planMembers } from "../../nodes/node-members.ts";
import { schedulingKey, withOlderKeys } from "../forms/fold.ts";
import { isWritten, settingAt, stackPatches } from "./stack-patches.ts";

/** Sets a missing `machine.scheduleOnControlPlanes` if patches allow ordinary pods on every control plane. */
export function withPatchedScheduling(config: ClusterConfig, stack: string): ClusterConfig {
  if (config.machine.scheduleOnControlPlanes !== undefined) return config;
  const controlPlanes = planMembers(config, config.name ?? stack).members.filter(({ role }) => role === "controlplane");
  const allowing = controlPlanes.filter((node) => patchesAllowPods(config, node));
  if (allowing.length === 0 || allowing.length < controlPlanes.length) return config;
  return { ...config, machine: { ...config.machine, scheduleOnControlPlanes: true } };
}

export function patchesAllowPods(config: ClusterConfig, node: Parameters<typeof stackPatches>[1]): boolean {
  const patches = withOlderKeys(stackPatches(config, node).filter(isWritten));
  return patches.some(({ content }) => settingAt(content, schedulingKey) === true);
}
