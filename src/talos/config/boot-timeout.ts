/**
 * Limits the wait for an NTP server, so that a cluster starts without its uplink or its DNS servers. The limit also
 * applies if the server's name cannot be resolved. Talos keeps trying to sync after the boot.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/time/sync.go.
 */

import type { NodePlan } from "../../model/facts.ts";
import { withOlderKeys } from "./forms/fold.ts";
import { isDeletion, type PlacedPatch, settingAt, stackPatches } from "./patches/stack-patches.ts";
import type { MachinePatch, PatchContext } from "./types.ts";

export const defaultSeconds = 120;
export const risk = "cannot start after a power failure until an NTP server answers";

type OwnCluster = Pick<PatchContext, "config" | "facts" | "waitsForTime">;

export function bootTimeoutPatch(context: OwnCluster, node: NodePlan): MachinePatch | undefined {
  const seconds =
    context.config.machine.bootTimeoutSeconds ?? (context.waitsForTime || node.isKept ? 0 : defaultSeconds);
  return seconds > 0 && followsSetting(context, node) ? timeoutPatch(seconds) : undefined;
}

/** Warns about nodes that would wait for NTP without a limit. @param configurations in the order of the nodes */
export function bootTimeoutWarning(context: OwnCluster, configurations: readonly string[]): string | undefined {
  const seconds = context.config.machine.bootTimeoutSeconds;
  if (seconds === 0) return undefined;
  const names = context.facts.nodes
    .filter((node, index) => !/^ *bootTimeout:/m.test(configurations[index] ?? "") && followsSetting(context, node))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const subject = names.length === configurations.length ? "the nodes" : names.join(", ");
  if (seconds !== undefined) {
    return `${subject} ${risk}, because a patch deletes the limit; in a later patch, set machine.time.bootTimeout to ${seconds}s, or to 0s to keep waiting`;
  }
  return `${subject} ${risk}; set machine.bootTimeoutSeconds to ${defaultSeconds}, which needs no reboot, or to 0 to keep waiting`;
}

/**
 * Returns whether `bootTimeoutSeconds` applies to a node. It does not if a patch sets the timeout, or on bare-metal
 * ARM: many boards have no real-time clock, and would start with a date on which no certificate is valid.
 */
function followsSetting({ config, facts }: OwnCluster, node: NodePlan): boolean {
  return !(node.metal && facts.release.architecture === "arm64") && !isPatched(stackPatches(config, node));
}

/**
 * Returns whether the user's patches set the timeout or disable time sync. Orrery then adds no timeout, because Talos
 * does not merge a zero, so the user's `0s` could not override Orrery's value.
 */
export function isPatched(patches: readonly PlacedPatch[]): boolean {
  return withOlderKeys(patches).some(({ content }) => {
    const timeout = settingAt(content, "machine.time.bootTimeout");
    return (timeout !== undefined && !isDeletion(timeout)) || settingAt(content, "machine.time.disabled") === true;
  });
}

export function timeoutPatch(seconds: number): MachinePatch {
  return { machine: { time: { bootTimeout: `${Math.floor(seconds / 60)}m${seconds % 60}s` } } };
}
