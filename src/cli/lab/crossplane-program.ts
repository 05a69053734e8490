/** Sets up the Go program with which the lab runs compositions, for the sites that have Crossplane. */
import type { ClusterConfig } from "../../config/cluster.ts";
import { checkStackFiles } from "../../config/load.ts";
import { buildFunctions, hasFunctions } from "../../lab/kubernetes/crossplane/functions.ts";
import { SetupError } from "../../setup/run-quietly.ts";

/**
 * @param stacks that the command names; empty for all
 * @param deploys whether the command is known to deploy them
 * @throws SetupError if the program cannot be built, and the deployment would wait for a composition
 */
export async function setUpCrossplane(
  project: string,
  stacks: readonly string[],
  deploys: boolean,
  signal: AbortSignal,
): Promise<void> {
  if (hasFunctions()) return;
  const users = Object.entries(checkStackFiles(project).clusters).filter(
    ([name, config]) => (stacks.length === 0 || stacks.includes(name)) && hasCrossplane(config),
  );
  if (users.length === 0) return;
  try {
    await buildFunctions(signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof SetupError)) throw error;
    const problem = `the lab needs a Go program to run Crossplane's compositions in ${users.map(([name]) => name).join(", ")}`;
    if (deploys && users.some(([, config]) => hasTenantCluster(config)))
      throw new SetupError(`${problem}: ${error.message}`);
    process.stderr.write(`warning: ${problem}, and continues without them: ${error.message}\n`);
  }
}

function hasCrossplane(config: ClusterConfig): boolean {
  const { addons, downstream } = config;
  const isInside = Object.values(downstream?.clusters ?? {}).some(
    (each) => each.labels.crossplane === "true" || each.addons.crossplane,
  );
  return Boolean(addons.crossplane) || isInside || hasTenantCluster(config);
}

function hasTenantCluster({ downstream }: ClusterConfig): boolean {
  return Object.values(downstream?.clusters ?? {}).some(
    ({ writeAs = downstream?.writeAs }) => writeAs === "tenant-cluster",
  );
}
