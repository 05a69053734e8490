/**
 * Makes Longhorn accept the disks of reinstalled nodes, by clearing the disk UUIDs in its node objects. Longhorn keeps
 * each UUID, even of a deleted node, and rejects a folder with another UUID. Without a stored UUID, it takes the UUID
 * from the folder, so a disk that was kept also keeps its replicas.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: controller/node_controller.go
 * (`findNotReadyAndReadyDiskMaps`), webhook/resources/node/validator.go (`Delete`).
 */
import { cli } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { fieldManager, listType } from "../clients/kubectl.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { LonghornNode } from "../observed/storage/volume-longhorn.ts";

/** Clears the stored disk UUIDs of these nodes. Only logs a failure, which must not stop the recovery of a node. */
export async function renewLonghornDisks(
  nodes: readonly string[],
  { kubectl }: Pick<Tools, "kubectl">,
  log: (message: string) => void,
): Promise<void> {
  if (nodes.length === 0) return;
  try {
    for (const { metadata, spec, status } of await listType<LonghornNode>(kubectl, "nodes.longhorn.io")) {
      const { name, namespace } = metadata;
      if (!nodes.includes(name)) continue;
      const command = ["patch", "nodes.longhorn.io", name, "--namespace", namespace, "--type", "merge"];
      const folders = Object.entries(status?.diskStatus ?? {}).filter(([, { diskType }]) => diskType !== "block");
      const diskStatus = Object.fromEntries(folders.map(([disk]) => [disk, { diskUUID: "", conditions: [] }]));
      await kubectl(
        ...command,
        "--subresource=status",
        "--patch",
        JSON.stringify({ status: { diskStatus } }),
        fieldManager,
      );
      if (!spec?.evictionRequested) continue;
      const patch = JSON.stringify({ spec: { allowScheduling: true, evictionRequested: false } });
      log(
        `Longhorn puts no replicas on ${name} until you run \`${cli("kubectl")} ${command.join(" ")} --patch '${patch}'\``,
      );
    }
  } catch (error) {
    log(
      `cannot check whether Longhorn has disks on ${nodes.join(", ")}: ${messageOf(error)}; if it rejects them, see docs/volumes.md#longhorn`,
    );
  }
}
