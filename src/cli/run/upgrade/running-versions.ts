import type { Versions } from "../../../model/facts.ts";
import type { RunningRelease } from "../../../model/observed.ts";
import { dependsOnNodes, withRunningVersions } from "../../../operations/observed/running-release.ts";
import { ClusterState } from "../../cluster-state/cluster-state.ts";
import type { Engine } from "../../engine/engine.ts";

/** Returns the release of a cluster with the versions that its nodes run, where they matter for the next ones. */
export async function runningRelease(
  engine: Engine,
  name: string,
  next: Versions,
): Promise<RunningRelease | undefined> {
  const stack = await engine.open(name);
  if (!stack || !dependsOnNodes(stack.deployed, next)) return stack?.deployed.release;
  const { deployed } = await ClusterState.read(stack);
  return (await withRunningVersions(deployed, next, true)).release;
}
