/** Opens the lab of a site that has no stack files yet. */
import { existsSync, mkdirSync } from "node:fs";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import type { Dialog } from "../../../../cli/command-line/dialog.ts";
import { firstRelease } from "../../../../cli/init/templates.ts";
import { enterLab } from "../../../../cli/lab/enter-lab.ts";
import { foldersOf } from "../../../../cli/project/folders.ts";
import type { StackFiles } from "../../../../config/load.ts";
import { sharedSchema } from "../../../../config/shared.ts";
import { messageOf } from "../../../../model/message.ts";

/** Runs `read` in the lab. If the talosconfig does not exist, the lab first builds a cluster and writes that file. */
export async function inLab<T>(
  folder: string,
  talosconfig: string,
  { tell }: Dialog,
  read: () => Promise<T>,
): Promise<T> {
  const folders = foldersOf(folder, true);
  const shared = sharedSchema.parse({ releases: { stable: { ...firstRelease, image: { source: "factory" } } } });
  const files = { shared, clusters: {} } as StackFiles;
  mkdirSync(folders.work, { recursive: true, mode: 0o700 });
  if (!existsSync(talosconfig)) {
    tell(`The lab builds an example cluster with talosctl, and writes its credentials to ${talosconfig}.`);
    const { startExampleCluster } = await import("../../../../lab/example-cluster.ts");
    await startExampleCluster(folders.root, firstRelease, talosconfig);
  }
  const lab = await enterLab(folders, files, {});
  try {
    return await read();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const hint =
      "the lab can't reach a real cluster; for an example cluster, name a talosconfig that doesn't exist yet";
    throw new Error(`${messageOf(error)}\n${hint}`);
  } finally {
    await lab.close();
  }
}
