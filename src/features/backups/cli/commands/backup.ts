import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand } from "../../../../cli/command-line/command.ts";
import { ageKey, exampleKey, isOneKind, keysOfOneKind } from "../../../../config/backup.ts";
import { keysIn } from "../../../../config/public-keys.ts";

export default defineCommand({
  names: "[cluster]",
  details: `Saves an encrypted etcd snapshot to the bucket, or to .orrery/snapshots if you have no bucket. It then
backs up the cluster's data and saves the site's recovery file. It fails if a listed item is missing or can't be backed up. If you don't name a cluster, it only saves the
recovery file.

With a bucket, it also runs the scheduled etcd backup job, unless that job has already succeeded with its current
settings. If etcd has lost quorum, it copies the database from a control plane node instead of taking a snapshot.`,
  examples: [
    ["Back up the cluster luna, and save the recovery file", "backup luna"],
    ["Write the recovery file to a USB drive, encrypted with the site's key", "backup --to /media/usb"],
    ["Print the S3 policy for an access key that only luna uses", "backup luna --policy"],
  ],
  options: {
    to: { type: "string", value: "path", description: "write the recovery file to this new file, or into this folder" },
    "public-key": {
      type: "string",
      value: "key",
      description: "age public keys for --to, comma-separated (default: the site's)",
    },
    "accept-states": {
      type: "boolean",
      description: "make these states and their recovery file the latest, even if they are older or stacks are missing",
    },
    "accept-data": {
      type: "boolean",
      description:
        "make this cluster's data the latest, even if a volume seems emptied or another cluster has later backups",
    },
    item: {
      type: "string",
      value: "namespace/name",
      multiple: true,
      description: "limit --accept-data to this volume or database",
    },
    policy: { type: "boolean", description: "only print an S3 policy that limits an access key to this cluster" },
    ...commonOptions,
  },
  check({ names, options: { to, "public-key": key, "accept-data": acceptsData, item, policy } }) {
    if (acceptsData && names.length === 0) throw new UsageError("--accept-data requires a cluster");
    if (item.length > 0 && !acceptsData) throw new UsageError("--item requires --accept-data");
    if (policy && (names.length === 0 || to !== undefined))
      throw new UsageError("--policy requires a cluster, and excludes --to");
    if (to === "") throw new UsageError("--to must be the path of a new file or of a folder");
    if (key === undefined) return;
    if (to === undefined) throw new UsageError("--public-key requires --to");
    for (const each of keysIn(key)) {
      const expected = each === exampleKey ? "your own key" : ageKey.safeParse(each).error?.issues[0]?.message;
      if (expected) throw new UsageError(`--public-key must be ${expected}`);
    }
    if (!isOneKind(keysIn(key))) throw new UsageError(`--public-key must have ${keysOfOneKind}`);
  },
  async run({ names: [cluster], options }) {
    const [{ openTerminal }, { backupLines, fullBackup }, { interruptible, report }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../full-backup.ts"),
      import("../../../../cli/progress/result.ts"),
    ]);
    if (options.policy) {
      const { policyOf } = await import("../policy.ts");
      const policy = policyOf(cluster ?? "", options, openTerminal(options));
      return report(options.json, policy, (result) => JSON.stringify(result, undefined, 2));
    }
    const accepted = { acceptsStates: options["accept-states"], acceptsData: options["accept-data"] };
    const request = { ...options, ...accepted, publicKey: options["public-key"] };
    const work = fullBackup(cluster, request, interruptible(openTerminal(options)));
    return report(options.json, work, (result) => backupLines(result).join("\n"));
  },
});
