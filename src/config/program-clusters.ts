/**
 * The arguments of `Cluster` that an Orrery command has read from a site's program, by site folder and stack name. The
 * command treats them like the content of a stack file.
 */
import { resolve } from "node:path";

const sites = new Map<string, Map<string, unknown>>();

/**
 * Returns the arguments by stack name. Empty under the Pulumi CLI, and in commands that read the Pulumi states instead
 * of the program.
 */
export function programClusters(folder: string): Map<string, unknown> {
  const clusters = sites.get(resolve(folder)) ?? new Map<string, unknown>();
  sites.set(resolve(folder), clusters);
  return clusters;
}
