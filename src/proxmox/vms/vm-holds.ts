/**
 * Decides which VMs `up` leaves as they are, because their host is unavailable, or because the command `maintain` or
 * `shutdown` has moved or stopped them. Pure functions.
 */
import { cliWithoutStack } from "../../config/command-name.ts";
import type { MaybeObserved, ObservedNode } from "../../model/observed.ts";
import { offlineHint } from "../../model/offline.ts";

/**
 * Returns the inputs that `up` must ignore for a VM that `maintain` or `shutdown` has changed. Some are also ignored
 * for a VM that isn't on the host in the state, as after `resume` has moved it back: the provider cannot correct them
 * before a refresh.
 */
export function heldInputs(node: ObservedNode = {}): string[] {
  const isMoved = node.live !== undefined && node.live.host !== node.host;
  // With `--refresh`, the program does not see the host that the refresh has stored, so `nodeName` is kept too.
  if (isHeld(node)) return ["started", "onBoot", "tags", "nodeName"];
  return isMoved ? ["started", "onBoot", "tags"] : [];
}

/** Returns whether `maintain` or `shutdown` has stopped or moved a VM. */
export function isHeld({ live }: ObservedNode = {}): boolean {
  return live?.maintainedHost !== undefined || live?.isShutDown === true;
}

/**
 * Returns the host that a deployed node keeps if possible. A refresh during a maintenance stores a temporary host,
 * which does not count.
 */
export function homeOf({ live, host, plannedHost }: ObservedNode = {}): string | undefined {
  return live?.maintainedHost ?? (plannedHost !== undefined && live?.host === plannedHost ? plannedHost : host);
}

/** Returns the host for the provider: the planned one, unless the VM cannot move there now. */
export function reachableHost(node: string, planned: string, deployed?: MaybeObserved): string {
  const before = deployed?.nodes.get(node);
  if (before?.host === undefined || !before.live) return planned;
  const isStuck = isHeld(before) || before.live.isOffline || before.live.host !== before.host;
  return isStuck || deployed?.unavailableHosts?.has(planned) ? before.host : planned;
}

/** Returns why the provider cannot update a VM now; undefined if it can. */
export function obstacleOf({ live, host }: ObservedNode = {}, stack: string): string | undefined {
  if (live?.isOffline) return `its host ${live.host} is offline; start the host first; ${offlineHint}`;
  if (live && live.host !== host)
    return `it was moved to ${live.host}; run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\` first`;
  return undefined;
}
