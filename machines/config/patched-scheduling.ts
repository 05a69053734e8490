import type { ClusterConfig } from "../../config/index.ts";
import { planMembers } from "../nodes/node-members.ts";
import { schedulingKey, withOlderKeys } from "./forms/fold.ts";
import { isWritten, settingAt, stackPatches } from "./stack-patches.ts";

/** Sets a missing `machine.scheduleOnControlPlanes` if patches allow ordinary pods on every control plane. */
export function withPatchedScheduling(config: ClusterConfig, stack: string): ClusterConfig {
  if (config.machine.scheduleOnControlPlanes !== undefined) return config;
  const controlPlanes = planMembers(config, config.name ?? stack).members.filter(({ role }) => role === "controlplane");
  const allowing = controlPlanes.filter((node) =>
    withOlderKeys(stackPatches(config, node).filter(isWritten)).some(
      ({ content }) => settingAt(content, schedulingKey) === true,
    ),
  );
  if (allowing.length === 0 || allowing.length < controlPlanes.length) return config;
  return { ...config, machine: { ...config.machine, scheduleOnControlPlanes: true } };
}
