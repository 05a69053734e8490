/**
 * Canaries are nodes that already run the Talos image of a new release (a named set of Talos and Kubernetes versions),
 * while the rest of their cluster keeps the previous release. Pure functions.
 */
import { isDeepStrictEqual } from "node:util";
import type { Release } from "../config/index.ts";

export interface Canaries {
  nodes: string[];
  /** The new release. */
  release: Release;
}

export interface DeployedCanaries extends Canaries {
  /** Installers with their digests, by node. @default unknown */
  installers?: Record<string, string>;
  /** True if an `up` has begun to upgrade or roll back canaries, and has not succeeded. @default false */
  isUnfinished?: true;
}

/** Returns whether exactly the planned canaries are deployed, and their upgrade has finished. */
export function hasCanaries(deployed: DeployedCanaries | undefined, planned: Canaries | undefined): boolean {
  const plain = (each?: Canaries) => JSON.parse(JSON.stringify([each?.nodes, each?.release]));
  return !deployed?.isUnfinished && isDeepStrictEqual(plain(deployed), plain(planned));
}

export function unfinished(canaries: DeployedCanaries | undefined): DeployedCanaries | undefined {
  return canaries && { ...canaries, isUnfinished: true };
}

/**
 * Returns the deployed canaries. The state stores them twice: at the start of each `up`, and at the end of a successful
 * one. If the two differ, the result has `isUnfinished`.
 */
export function deployedCanaries(
  started?: DeployedCanaries,
  finished?: DeployedCanaries,
): DeployedCanaries | undefined {
  return hasCanaries(started, finished) ? finished : unfinished(started ?? finished);
}

export function nodesToCome({ nodes }: Canaries, all: readonly string[]): string[] {
  return all.filter((name) => !nodes.includes(name));
}

export function describeCanaries(canaries: Canaries, all: readonly string[]): string {
  const { nodes, release } = canaries;
  const left = [...nodesToCome(canaries, all), "Kubernetes and add-ons"].join(", ");
  return (
    `the upgrade pauses with Talos ${release.talos} on ${nodes.join(", ")}; still to come: ${left}; ` +
    "to continue, remove `rollout.canaries` and run `up`"
  );
}
