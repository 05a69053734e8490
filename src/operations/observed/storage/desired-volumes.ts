import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { bytesIn } from "../install-disk.ts";

export interface WantedVolume {
  name: string;
  /** Of its partition. */
  label: string;
  /** CEL expression that selects its disk. */
  match: string;
  /** In bytes, like `max`. */
  min: number;
  /** NaN if it is relative to the disk. */
  max: number;
  /** The limit as it is written, such as `50%` or `-10GiB`. @default `max` has it */
  relativeMax?: string;
  grows: boolean;
  /** True if it uses a disk as it is, or no disk. @default it is a partition */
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

/** Returns the size that a volume with a relative limit gets in some free space. A negative limit stays free. */
export function limitWithin({ relativeMax = "" }: WantedVolume, free: number): number {
  const amount = relativeMax.replace(/^-/, "");
  const bytes = amount.endsWith("%") ? (free * Number.parseFloat(amount)) / 100 : bytesIn(amount);
  return amount === relativeMax ? bytes : free - bytes;
}

function bytesOf(size: unknown): number {
  return /^-|%/.test(String(size)) ? Number.NaN : bytesIn(String(size));
}
