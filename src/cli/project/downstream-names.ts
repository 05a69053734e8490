/** Resolves the names of downstream clusters on the command line. A stack with the same name takes precedence. */
import { orrery } from "../../config/command-name.ts";
import { checkStackFiles, clusterStacksIn, stackFileName } from "../../config/load.ts";
import { sharedStack } from "../../program/names.ts";
import { UsageError } from "../command-line/arguments.ts";

export interface DownstreamName {
  /** Stack of its management cluster. */
  stack: string;
  cluster: string;
}

const fullPattern = /^(.+)\/([a-z0-9][a-z0-9-]*)$/;

export function fullName({ stack, cluster }: DownstreamName): string {
  return `${stack}/${cluster}`;
}

/**
 * @param name `media` or `sol/media`
 * @throws UsageError if several management clusters have it
 */
export function findDownstream(project: string, name: string): DownstreamName | undefined {
  if (name === sharedStack || clusterStacksIn(project).includes(name)) return undefined;
  const { clusters } = checkStackFiles(project);
  const [, stack = "", cluster = ""] = fullPattern.exec(name) ?? [];
  // The file of this stack has errors, or leaves the cluster to a program.
  if (clusterStacksIn(project).includes(stack) && !Object.hasOwn(clusters, stack)) return { stack, cluster };
  const found = Object.entries(clusters)
    .flatMap(([stack, { downstream }]) =>
      Object.keys(downstream?.clusters ?? {}).map((cluster) => ({ stack, cluster })),
    )
    .filter((each) => name === each.cluster || name === fullName(each));
  if (found.length < 2) return found[0];
  throw new UsageError(`several downstream clusters have the name ${name}; use ${found.map(fullName).join(" or ")}`);
}

/** Also takes `sol/<name>` for a cluster that is not in the stack file: a tenant's, or one from a snapshot of etcd. */
export function findAnyDownstream(project: string, name: string): DownstreamName | undefined {
  const [, stack = "", cluster = ""] = fullPattern.exec(name) ?? [];
  const isManagement = stack !== "" && checkStackFiles(project).clusters[stack]?.downstream !== undefined;
  return isManagement ? { stack, cluster } : findDownstream(project, name);
}

/** For commands that need a stack. @throws UsageError if the name is that of a downstream cluster */
export function refuseDownstream(project: string, name: string): void {
  const found = findDownstream(project, name);
  if (!found) return;
  const { stack, cluster } = found;
  throw new UsageError(
    [
      `${cluster} is a downstream cluster of ${stack}, and this command only takes stacks`,
      `to change, upgrade or delete it: edit downstream.clusters.${cluster} in ${stackFileName(stack)}, then run \`${orrery(`up ${stack}`)}\``,
      `to see its nodes: \`${orrery(`status ${name}`)}\``,
      `for other commands, name ${stack}, or see docs/downstream-clusters.md#commands-for-downstream-clusters`,
    ].join("\n  "),
  );
}
