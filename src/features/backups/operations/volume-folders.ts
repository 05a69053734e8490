/** Observes the data of storages on a node's system disk while there is no Kubernetes API. Only finds the default folders. */
import pRetry from "p-retry";
import { messageOf } from "../../../model/message.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import type { NodeAddress, Talosctl } from "../../../operations/clients/talosctl.ts";

/** Folders of Longhorn's replicas, of OpenEBS' volumes and of Ceph's monitors, with the names of their entries. */
const folders: Record<string, RegExp> = {
  "/var/lib/longhorn/replicas": /-/,
  "/var/openebs/local": /^pvc-/,
  "/var/lib/rook": /^mon-/,
};

/** Returns the paths of the data. @throws Error if a folder cannot be read */
export async function readStorageFolders(node: NodeAddress, talosctl: Talosctl): Promise<string[]> {
  const found = Object.entries(folders).map(async ([folder, pattern]) =>
    (await listFolder(node, folder, talosctl)).filter((name) => pattern.test(name)).map((name) => `${folder}/${name}`),
  );
  return (await Promise.all(found)).flat();
}

/** Returns the names in a folder, and none if it does not exist. @throws Error if it cannot be read */
export async function listFolder(node: NodeAddress, folder: string, talosctl: Talosctl): Promise<string[]> {
  const list = (): Promise<{ stdout: string }> =>
    talosctl.call(node, ["list", folder]).catch((error: unknown) => {
      if (failedWith(error, "missing-file") && messageOf(error).includes(`${folder}: no such file`))
        return { stdout: "" };
      throw error;
    });
  const { stdout } = await pRetry(list, {
    retries: 2,
    minTimeout: 0,
    // The command also fails for an entry that is deleted while Talos reads the folder.
    shouldRetry: ({ error }) => failedWith(error, "missing-file"),
  });
  // The output only has a column for the node if the answer names one. A name can contain spaces.
  const [first = "", ...rest] = stdout.split("\n");
  return /^NODE\s+NAME\s*$/.test(first) ? rest.map((line) => line.replace(/^\S+\s+/, "").trimEnd()) : [first, ...rest];
}
