import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { orrery } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<cluster>",
  details: `--from restores etcd on control plane nodes that have lost their data or quorum. If etcd still has quorum,
it changes nothing unless you pass --discard-corrupt. It refuses a snapshot that is damaged or from another cluster.
Workers that are still running pods are rebooted afterwards. Cluster API is paused for downstream clusters, and stays
paused for any whose machines don't match the VMs; see \`resume\`.

--volume, --database and --openbao list the available backups. Add --at to test a backup next to the original and then
replace the data with it. Argo CD and Flux can keep running.

After an interruption, run the same command again.`,
  examples: [
    ["List the backups of the volume library in the namespace photos", "restore luna --volume photos/library"],
    ["Replace its data with the newest backup", "restore luna --volume photos/library --at latest"],
    ["Return a database to an earlier time", "restore luna --database shop/orders --at 2026-05-04T13:30Z"],
    ["Restore a lost etcd from the newest snapshot", "restore luna --from latest --key ~/backup-key.txt"],
  ],
  options: {
    from: {
      type: "string",
      value: "snapshot",
      description: "a file, a name in the bucket or in .orrery/snapshots, latest, or none for an empty cluster",
    },
    key: { type: "string", value: "file", description: "your age private key (default: the key in ORRERY_BACKUP_KEY)" },
    wipe: {
      type: "string",
      value: "node",
      multiple: true,
      description: "allow wiping the old etcd data and the volumes on this control plane node's system disk",
    },
    "discard-corrupt": {
      type: "boolean",
      description: "restore even though etcd has quorum, if it has a CORRUPT alarm",
    },
    volume: { type: "string", value: "namespace/name", description: "restore this PVC from backup.volumes" },
    database: { type: "string", value: "namespace/name", description: "restore this CloudNativePG database" },
    secret: { type: "string", value: "namespace/name", description: "restore this Secret from backup.secrets" },
    openbao: { type: "boolean", description: "restore OpenBAO" },
    at: {
      type: "string",
      value: "time",
      description: "a time such as 2026-05-04T13:30Z, the ID of a backup, or latest",
    },
    yes: { type: "boolean", short: "y", description: "do not ask before data is replaced" },
    verbose,
    ...commonOptions,
  },
  check({ options: { from, volume, database, secret, openbao, at, key, wipe, "discard-corrupt": discards } }) {
    if ([from, volume, database, secret, openbao || undefined].filter((each) => each !== undefined).length !== 1) {
      throw new UsageError(
        "restore requires --from <snapshot> for etcd, or else one of --volume, --database, --secret and --openbao",
      );
    }
    if (from !== undefined && at !== undefined)
      throw new UsageError("--at requires --volume, --database, --secret or --openbao");
    if (from === undefined && discards) throw new UsageError("--discard-corrupt requires --from");
    if (from === undefined && (key !== undefined || wipe.length > 0))
      throw new UsageError("--key and --wipe require --from");
  },
  async run({ names: [cluster = ""], options }) {
    const [{ openTerminal }, { noSnapshot, restore }, { interruptible, report }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../commands.ts"),
      import("../../../../cli/progress/result.ts"),
    ]);
    const { from } = options;
    const terminal = interruptible(openTerminal(options));
    if (from === undefined) {
      const { restoreData, restoredText } = await import("../restore-data.ts");
      return report(options.json, restoreData(cluster, options, terminal), restoredText);
    }
    const [{ findAnyDownstream }, { projectFolder }] = await Promise.all([
      import("../../../../cli/project/downstream-names.ts"),
      import("../../../../cli/project/folders.ts"),
    ]);
    const stack = findAnyDownstream(projectFolder(options), cluster)?.stack ?? cluster;
    const up = orrery(`up ${stack} --refresh`, { isRunning: true });
    const work = restore(cluster, { ...options, from, discardsCorrupt: options["discard-corrupt"] }, terminal);
    return report(options.json, work, ({ snapshot, continued, paused = [] }) => {
      const next = [...paused.map((name) => orrery(`resume ${cluster}/${name}`)), up].join(" && ");
      if (continued) {
        return (
          `finished the interrupted restore of cluster ${cluster} from ${continued}; etcd keeps all changes since then\n` +
          `to deploy what is missing, run ${next}`
        );
      }
      return snapshot === noSnapshot
        ? `started cluster ${cluster} with an empty etcd\nto deploy its add-ons, run ${next}`
        : `restored cluster ${cluster} from ${snapshot}\nto deploy what has changed since, run ${next}`;
    });
  },
});
