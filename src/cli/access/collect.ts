import { existsSync, readFileSync } from "node:fs";
import { messageOf } from "../../model/message.ts";
import { backendNote } from "../backend/missing-stack.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { readClusterStates } from "../cluster-state/many-stacks.ts";
import { select } from "../cluster-state/stack-selection.ts";
import { type RunRequest, UsageError } from "../command-line/arguments.ts";
import { contextOfFeatures } from "../context/feature-context.ts";
import { unfinishedUp } from "../context/with-cluster.ts";
import { withEngine } from "../context/with-engine.ts";
import type { RunOptions } from "../progress/run-options.ts";
import type { Folders } from "../project/folders.ts";
import { invalidFiles, warnOfIgnored } from "../project/own-files.ts";
import { addStoredClusters } from "../run/stored-selection.ts";
import type { Access } from "./merge.ts";

/** Reads the credentials of deployed clusters and of their downstream clusters. One that fails does not stop the others. */
export async function collectAccess(
  folders: Folders,
  request: Pick<RunRequest, "stacks" | "lab" | "folder">,
  options: RunOptions,
): Promise<{ found: Access[]; problems: string[] }> {
  const selection = select(folders.project, { ...request, verb: "status", readsStates: true, purpose: "read" });
  const { files, ignored } = selection;
  warnOfIgnored(ignored);
  if (request.stacks.includes("shared")) throw new UsageError("shared is not a cluster");
  const found: Access[] = [];
  const problems: string[] = [];
  await withEngine(request, { ...options, files, skipped: invalidFiles(folders, ignored) }, async (engine) => {
    await addStoredClusters(engine, selection, request.stacks);
    const names = selection.stacks.filter((name) => name !== "shared");
    for (const [stack, { clusterState, error }] of await readClusterStates(engine, names)) {
      const config = files.clusters[stack];
      if (error) problems.push(`cannot read stack ${stack}: ${messageOf(error)}`);
      else if (!clusterState?.isDeployed && request.stacks.includes(stack))
        problems.push(`cluster ${stack} is not deployed${await backendNote(folders.project, request.lab)}`);
      if (!clusterState?.isDeployed) continue;
      const paths = clusterFiles(folders, stack);
      if (!existsSync(paths.kubeconfig)) {
        if (request.stacks.includes(stack)) problems.push(unfinishedUp(stack).message);
        continue;
      }
      const [kubeconfig, talosconfig] = [
        readFileSync(paths.kubeconfig, "utf8"),
        readFileSync(paths.talosconfig, "utf8"),
      ];
      const oidc = config?.machine.oidc;
      found.push({ name: stack, kubeconfig, talosconfig, oidc });
      for (const access of contextOfFeatures()) {
        const managed = config && (await access.managedCredentials?.(stack, config, paths.kubeconfig));
        problems.push(...(managed?.problems ?? []));
        for (const child of managed?.found ?? []) {
          const isTaken = Object.hasOwn(files.clusters, child.name) || found.some(({ name }) => name === child.name);
          if (isTaken)
            problems.push(`skipped the downstream cluster ${child.name} of ${stack}: another cluster has this name`);
          else found.push(child);
        }
      }
    }
  });
  return { found, problems };
}
