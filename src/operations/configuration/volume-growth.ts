/**
 * Finds volumes that a configuration enlarges. Talos only grows a partition at a boot, if it has `grow`, and into the
 * space directly behind it.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block (volume_manager.go,
 * grow.go).
 */
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import type { Plain } from "../../talos/config/patches/stack-patches.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { type WantedVolume, wantedVolumesIn } from "../observed/storage/desired-volumes.ts";

/** A volume counts as grown if at most this many bytes are missing, because Talos aligns partitions. */
const slack = 2 ** 20;

/** Returns the volumes with a higher limit, and the size in bytes that the change asks for. */
export function enlargedVolumes(
  running: readonly Plain[],
  next: readonly Plain[],
): (WantedVolume & { wanted: number })[] {
  const before = wantedVolumesIn(running);
  return [...wantedVolumesIn(next).values()].flatMap((volume) => {
    const old = before.get(volume.label) ?? volume;
    if (volume.max > old.max) return { ...volume, wanted: volume.max };
    return volume.min > old.min ? { ...volume, wanted: volume.min } : [];
  });
}

/** Rejects a larger size that an existing volume would never get. */
export async function growthProblem(
  node: GateNode,
  running: string,
  next: string,
  talosctl: Pick<Talosctl, "volumes">,
): Promise<string | undefined> {
  const [before, after] = [documentsOf(running), documentsOf(next)];
  const enlarged = enlargedVolumes(before, after);
  const all = enlarged.length > 0 ? await talosctl.volumes(node) : [];
  const known = [...wantedVolumesIn(before).keys(), ...all.map(({ label }) => label)];
  const added = [...wantedVolumesIn(after).values()].filter(({ label }) => !known.includes(label));
  for (const { name, label, match, min, wanted, grows } of enlarged) {
    const { disk, size = 0, index } = all.find((each) => each.label === label) ?? {};
    if (!index || size + slack >= wanted) continue;
    const start = `its volume ${name} would stay at ${Math.round(size / 2 ** 30)} GiB, because`;
    const instead = "keep its size on this node, and add a volume on another disk";
    const onDisk = all.filter((each) => each.disk === disk);
    const behind = onDisk.find((each) => each.index === index + 1);
    if (behind) return `${start} the partition ${behind.label || behind.index} follows it on ${disk}; ${instead}`;
    if (!grows) return `${start} it does not have \`grow: true\`; set that in \`provisioning\` with a patch`;
    const room = onDisk.reduce((sum, each) => sum + (each.index ? -each.size : each.size), size);
    // Only bare metal (`installDisk`) is checked for room, because the disk of a VM can grow in the same run.
    if (node.installDisk && room < min)
      return `its volume ${name} can only have ${Math.floor(room / 2 ** 30)} GiB of ${disk}; ${instead}`;
    // Talos creates a new volume immediately, so it can take the free space before the reboot that grows this volume.
    const rival = added.find((each) => each.match === match && !(node.installDisk && each.min > room - size));
    if (rival)
      return `${start} the new volume ${rival.name} can take the space behind it; run \`up\` without ${rival.name} first`;
  }
  return undefined;
}
