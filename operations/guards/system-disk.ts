/** Protects the volumes of pods when a node gets a new system disk. */
import type { NodePlan } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { ClusterTools, type OperationOptions } from "../clients/cluster-tools.ts";
import { type LocalVolume, localVolumes } from "../clients/persistent-volumes.ts";

type Options = Pick<OperationOptions, "cluster" | "requireReady" | "log">;

/** @throws Error if the system disk of the node has the only copy of a volume */
export async function refuseLostVolumes(name: string, nodes: readonly NodePlan[], options: Options): Promise<void> {
  const { cluster, requireReady, log } = options;
  const node = nodes.find((each) => each.name === name);
  // A cluster that was never bootstrapped has no Kubernetes API.
  if (!node || cluster.isNew) return;
  const reading = new ClusterTools(cluster).use(async ({ kubectl }) =>
    localVolumes((await kubectl()).kubectl, node.name),
  );
  const volumes = await reading.catch((error: unknown) => {
    const problem = `cannot check which volumes ${node.name} has: ${messageOf(error)}`;
    if (requireReady)
      throw new Error(`${node.name} was not replaced: ${problem}; \`rollout.requireReady: false\` skips the check`);
    log(problem);
    return [];
  });
  const claimsOn = (disk: Disk) => volumes.flatMap((volume) => (diskOf(volume, node) === disk ? volume.claim : []));
  const [lost, unknown] = [claimsOn("system"), claimsOn("unknown")];
  if (lost.length > 0) {
    throw new Error(
      `${node.name} was not replaced, because its system disk has the only copy of the volumes of ${lost.join(", ")}: back up the data, then delete these claims`,
    );
  }
  if (unknown.length > 0)
    log(`the volumes of ${unknown.join(", ")} are only kept if they are on data disks of ${node.name}`);
}

type Disk = "system" | "data" | "unknown";

/**
 * Talos mounts user volumes in `/var/mnt/<name>`; all other folders are on the system disk. Volumes without a folder
 * belong to a driver, such as one for LVM or ZFS, which needs its own disk.
 */
export function diskOf({ path }: LocalVolume, { vm, settings }: Pick<NodePlan, "vm" | "settings">): Disk {
  if (vm && vm.disks.length < 2) return "system";
  if (path === undefined) return "unknown";
  const volume = settings.userVolumes?.find(({ name }) => `${path}/`.startsWith(`/var/mnt/${name}/`));
  // A patch can define further user volumes.
  if (!volume) return path.startsWith("/var/mnt/") ? "unknown" : "system";
  return /(?<!!\s*)system_disk/.test(volume.diskMatch) ? "system" : "data";
}
