/** Accepts the complete arguments of a component instead of `{ plan }`. Only `TalosImage` is still meant to get them. */
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../config/is-object.ts";
import { valueAt } from "../config/schema-tree.ts";
import { acceptHooksInMocks, isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { currentRun, type RunStore } from "../operations/sdk-patches/run-store.ts";
import type { ComponentKind, GivenOptions, Wired } from "./wiring.ts";

/** Objects that the complete arguments have, and that a user's literal settings lack. */
const plannedObjects: Record<ComponentKind, string[][]> = {
  TalosImage: [["release", "image"], ["proxmox"]],
  Network: [["addresses"], ["shared"]],
  TalosCluster: [["facts", "release"]],
  PlatformAddons: [["facts", "release"]],
};

const warnedRuns = new WeakSet<RunStore>();

/** Returns the arguments and options as they are. @throws pulumi.RunError if the arguments are not complete */
export function withoutPlan<Args>(kind: ComponentKind, name: string, args: Args, opts: GivenOptions = {}): Wired<Args> {
  acceptHooksInMocks();
  if (!plannedObjects[kind].every((path) => isObject(valueAt(args, path))))
    throw new pulumi.RunError(
      `${kind} "${name}": takes { plan } from the function compose, not settings; to write the settings in code, use new Cluster("<name>", { id, release, ... }); see docs/pulumi.md#use-a-cluster-in-your-own-program`,
    );
  if (kind !== "TalosImage") warnOfMissingGuards();
  return { args, opts: opts as pulumi.ComponentResourceOptions, created: () => {} };
}

function warnOfMissingGuards(): void {
  const run = currentRun();
  // No guard runs in a test with mocks.
  if (isMocked() || warnedRuns.has(run)) return;
  warnedRuns.add(run);
  void pulumi.log.warn(
    "components without the argument plan lack most guards, and the nodes only get the settings that add-ons need if TalosCluster has the argument addons; use compose instead (docs/pulumi.md#compose-the-four-components)",
  );
}
