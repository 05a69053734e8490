/** Limits how long the machines of downstream clusters wait for an NTP server. */
import type { DownstreamClusterConfig, DownstreamConfig } from "../../../config/index.ts";
import { inUse, type MachineGroup, poolsOf } from "../../../model/machine-groups.ts";
import { defaultSeconds, isPatched, risk, timeoutPatch } from "../../../talos/config/boot-timeout.ts";
import { type PlacedPatch, placedPatches } from "../../../talos/config/patches/stack-patches.ts";
import type { MachinePatch } from "../../../talos/config/types.ts";

/** Sets the default for clusters on Proxmox VE. It replaces existing machines, so only a new site gets it. */
export function withBootTimeouts(clusters: DownstreamConfig["clusters"]): DownstreamConfig["clusters"] {
  return Object.fromEntries(
    Object.entries(clusters).map(([name, cluster]) => [
      name,
      cluster.infrastructure === "proxmox"
        ? { ...cluster, bootTimeoutSeconds: cluster.bootTimeoutSeconds ?? defaultSeconds }
        : cluster,
    ]),
  );
}

export function downstreamTimeoutPatches(config: DownstreamClusterConfig, group: MachineGroup): MachinePatch[] {
  const seconds = config.bootTimeoutSeconds;
  return seconds && !isPatched(groupPatches(config, group)) ? [timeoutPatch(seconds)] : [];
}

/** @param downstream with its defaults */
export function downstreamTimeoutWarnings({ downstream }: { downstream?: DownstreamConfig }): string[] {
  return Object.entries(downstream?.clusters ?? {}).flatMap(([name, config]) => {
    // A tenant chooses the patches.
    if (config.bootTimeoutSeconds !== undefined || config.createdBy === "tenant") return [];
    if (inUse(poolsOf(config)).every((group) => isPatched(groupPatches(config, group)))) return [];
    return `the machines of ${name} ${risk}; set downstream.clusters.${name}.bootTimeoutSeconds to ${defaultSeconds}, which replaces existing machines, or to 0 to keep waiting`;
  });
}

function groupPatches(config: DownstreamClusterConfig, { settings }: MachineGroup): PlacedPatch[] {
  return placedPatches("patches", [...config.patches, ...(settings.patches ?? [])]);
}
