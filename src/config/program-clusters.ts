/** The arguments of `Cluster` that a command has read from a site's program. It then treats them like a stack file. */
import { resolve } from "node:path";

const sites = new Map<string, Map<string, unknown>>();

/** Returns the arguments by stack name. Empty under the Pulumi CLI, and in commands that use the states instead. */
export function programClusters(folder: string): Map<string, unknown> {
  const clusters = sites.get(resolve(folder)) ?? new Map<string, unknown>();
  sites.set(resolve(folder), clusters);
  return clusters;
}
