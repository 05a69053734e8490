/**
 * Finds volumes that a configuration enlarges. Talos only grows a partition at a boot, if it has `grow`, and into the
 * space directly behind it.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block (volume_manager.go, grow.go).
 */
import { documentsOf } from "../../machines/config/configuration-diff.ts";
import { type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { bytesIn } from "../picture/install-disk.ts";

interface Sizes {
  name: string;
  /** Of its partition. */
  label: string;
  /** In bytes, like `max`. */
  min: number;
  /** NaN if it is relative to the disk. */
  max: number;
  grows: boolean;
}

const prefixes: Record<string, string> = {
  VolumeConfig: "",
  UserVolumeConfig: "u-",
  RawVolumeConfig: "r-",
  SwapVolumeConfig: "s-",
};

/** Talos aligns partitions, and does not grow them by less. */
const slack = 2 ** 20;

/** Returns the volumes with a higher limit, and the size in bytes that the change asks for. */
export function enlargedVolumes(running: readonly Plain[], next: readonly Plain[]): (Sizes & { wanted: number })[] {
  const before = sizesIn(running);
  return [...sizesIn(next).values()].flatMap((volume) => {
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
  const enlarged = enlargedVolumes(documentsOf(running), documentsOf(next));
  const all = enlarged.length > 0 ? await talosctl.volumes(node) : [];
  for (const { name, label, min, wanted, grows } of enlarged) {
    const { disk, size = 0, index } = all.find((each) => each.label === label) ?? {};
    if (!index || size + slack >= wanted) continue;
    const start = `its volume ${name} would stay at ${Math.round(size / 2 ** 30)} GiB, because`;
    const instead = "keep its size on this node, and add a volume on another disk";
    const onDisk = all.filter((each) => each.disk === disk);
    const behind = onDisk.find((each) => each.index === index + 1);
    if (behind) return `${start} the partition ${behind.label || behind.index} follows it on ${disk}; ${instead}`;
    if (!grows) return `${start} it does not have \`grow: true\`; set that in \`provisioning\` with a patch`;
    const room = onDisk.reduce((sum, each) => sum + (each.index ? -each.size : each.size), size);
    // The disk of a VM can grow in the same run.
    if (node.installDisk && room < min)
      return `its volume ${name} can only have ${Math.floor(room / 2 ** 30)} GiB of ${disk}; ${instead}`;
  }
  return undefined;
}

function sizesIn(documents: readonly Plain[]): Map<string, Sizes> {
  const ephemeral: Plain = { kind: "VolumeConfig", name: "EPHEMERAL" };
  const entries = [ephemeral, ...documents].flatMap((document): [string, Sizes][] => {
    const prefix = prefixes[String(document.kind)];
    if (prefix === undefined) return [];
    const [name, label] = [String(document.name), `${prefix}${document.name}`];
    const [min, max, grow] = ["minSize", "maxSize", "grow"].map((key) => settingAt(document, `provisioning.${key}`));
    const grows = Boolean(grow ?? label === "EPHEMERAL");
    return [
      [label, { name, label, min: bytesOf(min ?? 0), max: max ? bytesOf(max) : Number.POSITIVE_INFINITY, grows }],
    ];
  });
  return new Map(entries);
}

function bytesOf(size: unknown): number {
  return /^-|%/.test(String(size)) ? Number.NaN : bytesIn(String(size));
}
