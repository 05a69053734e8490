/** Gives a program that `exec` runs the credentials of one cluster. */

import { existsSync, readFileSync } from "node:fs";
import { orrery } from "../../config/command-name.ts";
import { noContexts } from "../../model/credentials.ts";
import { isExpired } from "../../operations/certificates/valid-credentials.ts";
import { readCredentialsWith } from "../../operations/managed/downstream-cluster.ts";
import { sharedStack } from "../../program/names.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { stacksInBackend } from "../backend/deployed-stacks.ts";
import { backendNote } from "../backend/missing-stack.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Engine } from "../engine/engine.ts";
import { type Folders, foldersOf } from "../project/folders.ts";

const outagePage = "docs/state.md#the-backend-is-down";

/** Returns the variables for the files that `up` and `status` write; undefined if one is missing or has expired. */
export function savedToolAccess(folders: Folders, name: string): NodeJS.ProcessEnv | undefined {
  const files = clusterFiles(folders, name);
  const areValid = Object.values(files).every((file) => existsSync(file) && !isExpired(readFileSync(file, "utf8")));
  return areValid ? { KUBECONFIG: files.kubeconfig, TALOSCONFIG: files.talosconfig } : undefined;
}

/** Runs a program with the credentials in the state. */
export async function withToolAccess(
  engine: Engine,
  name: string,
  program: string,
  run: (variables: NodeJS.ProcessEnv) => Promise<number>,
): Promise<number> {
  if (name === sharedStack) throw new UsageError("shared is not a cluster");
  const stack = await engine.open(name).catch((error: Error) => {
    error.message += `\nthis checkout has no valid credentials for ${name}; to connect without the state, see ${outagePage}`;
    throw error;
  });
  const clusterState = stack && (await ClusterState.read(stack));
  const credentials = {
    talosconfig: await clusterState?.talosconfig(),
    kubeconfig: program === "talosctl" ? clusterState?.outputs.kubeconfig : await clusterState?.kubeconfig(),
  };
  // `talosctl` needs no credentials for a node in maintenance mode.
  if (program !== "talosctl" && !credentials.kubeconfig) {
    const hint = `run ${orrery(`up ${name}`)}`;
    if (credentials.talosconfig) {
      throw new Error(`stack ${name} has no kubeconfig yet, because none of its control plane nodes answers; ${hint}`);
    }
    const lab = foldersOf(engine.folders.project, true);
    if (engine.folders.root !== lab.root && stacksInBackend(lab.state).includes(name)) {
      throw new Error(`cluster "${name}" is only deployed in the lab; put --lab before the word ${program}`);
    }
    const note = await backendNote(engine.folders.project, engine.settings.lab !== undefined);
    throw new Error(`cluster "${name}" is not deployed${note}; ${hint}`);
  }
  // Use temporary files, because other commands treat the saved credentials as proof that the cluster is deployed.
  return withPrivateFolder(async ({ write }) =>
    run({
      KUBECONFIG: await write("kubeconfig", String(credentials.kubeconfig ?? "contexts: []\n")),
      TALOSCONFIG: await write("talosconfig", String(credentials.talosconfig ?? noContexts)),
    }),
  );
}

/** Runs a program with the credentials of a downstream cluster. @param management path of that cluster's kubeconfig */
export function withDownstreamAccess(
  management: string,
  cluster: string,
  run: (variables: NodeJS.ProcessEnv) => Promise<number>,
): Promise<number> {
  return withPrivateFolder(async ({ write }) => {
    const save = async (file: "kubeconfig" | "talosconfig"): Promise<string> =>
      write(file, await readCredentialsWith(management, cluster, file));
    return run({ KUBECONFIG: await save("kubeconfig"), TALOSCONFIG: await save("talosconfig") });
  });
}
