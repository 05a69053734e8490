import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { bytesIn } from "../install-disk.ts";

/** A Talos volume as a machine configuration defines it: a system, user, raw or swap volume. */
export interface WantedVolume {
  name: string;
  /** Label of its partition. */
  label: string;
  /** CEL expression that selects its disk. */
  match: string;
  /** Minimum size in bytes. */
  min: number;
  /** Maximum size in bytes; NaN if it is relative to the disk. */
  max: number;
  /** A relative maximum as it is written, such as `50%` or `-10GiB`; absent if `max` is a number of bytes. */
  relativeMax?: string;
  grows: boolean;
  /** True if it uses a whole disk without a partition table, or no disk. @default it is a partition */
  hasNoPartition?: true;
}

const prefixes: Record<string, string> = {
  VolumeConfig: "",
  UserVolumeConfig: "u-",
  RawVolumeConfig: "r-",
  SwapVolumeConfig: "s-",
};

/** Returns the volumes of a configuration by their labels. */
export function wantedVolumesIn(documents: readonly Plain[]): Map<string, WantedVolume> {
  const ephemeral: Plain = { kind: "VolumeConfig", name: "EPHEMERAL" };
  const entries = [ephemeral, ...documents].flatMap((document): [string, WantedVolume][] => {
    const prefix = prefixes[String(document.kind)];
    if (prefix === undefined) return [];
    const [name, label] = [String(document.name), `${prefix}${document.name}`];
    const [min, max, grow] = ["minSize", "maxSize", "grow"].map((key) => settingAt(document, `provisioning.${key}`));
    const match = String(settingAt(document, "provisioning.diskSelector.match") ?? (prefix ? "" : "system_disk"));
    const grows = Boolean(grow ?? label === "EPHEMERAL");
    const limit = max ? bytesOf(max) : Number.POSITIVE_INFINITY;
    return [
      [
        label,
        {
          name,
          label,
          match,
          min: bytesOf(min ?? 0),
          max: limit,
          ...(Number.isNaN(limit) && { relativeMax: String(max) }),
          grows,
          ...((document.volumeType ?? "partition") !== "partition" && { hasNoPartition: true }),
        },
      ],
    ];
  });
  return new Map(entries);
}

/** Returns the size that a volume with a relative limit gets in `free` bytes. `-10GiB` means all but 10 GiB. */
export function limitWithin({ relativeMax = "" }: WantedVolume, free: number): number {
  const amount = relativeMax.replace(/^-/, "");
  const bytes = amount.endsWith("%") ? (free * Number.parseFloat(amount)) / 100 : bytesIn(amount);
  return amount === relativeMax ? bytes : free - bytes;
}

function bytesOf(size: unknown): number {
  return /^-|%/.test(String(size)) ? Number.NaN : bytesIn(String(size));
}
