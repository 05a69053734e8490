/**
 * Keeps an upload from overwriting another file. Proxmox VE reports no hash of a file, and builds differ in their bytes.
 * A file with the name and the size of the build therefore counts as the same image.
 */
import { statSync } from "node:fs";
import { basename, resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";

/** Creates the hook that runs before each upload. @param folder that relative paths start from */
export function uploadGuard(api: Pick<ProxmoxApi, "call">, folder: string): pulumi.ResourceHook {
  return new pulumi.ResourceHook("existing-upload", async ({ newInputs = {} }) => {
    const { nodeName, datastoreId, sourceFile } = newInputs;
    const id = `${datastoreId}:iso/${basename(sourceFile.path)}`;
    const path = `/nodes/${nodeName}/storage/${datastoreId}/content?content=iso`;
    const found = (await api.call<{ volid: string; size: number }[]>("GET", path)).find(({ volid }) => volid === id);
    // If the built file is missing, leave the error to the upload itself.
    const built = statSync(resolve(folder, sourceFile.path), { throwIfNoEntry: false });
    if (!found || !built || found.size === built.size) return;
    throw new Error(
      `the file ${id} already exists on ${nodeName} with other content, and is not in the state; rename or delete it, then run \`up\` again`,
    );
  });
}
