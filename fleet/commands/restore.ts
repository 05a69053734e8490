import { orrery } from "../../config/command-name.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";

export default defineCommand({
  names: "<cluster>",
  details:
    "Restores etcd on control planes that have lost their data or their quorum. It changes nothing if etcd has a quorum,\n" +
    "or if the snapshot is damaged or from another cluster. Workers that still run pods are rebooted afterwards.\n" +
    "After an interruption, run the same command again.",
  options: {
    from: {
      type: "string",
      value: "snapshot",
      required: true,
      description: "a file, a name in the bucket or in .orrery/snapshots, latest, or none for an empty cluster",
    },
    key: { type: "string", value: "file", description: "private key of age (default: variable ORRERY_BACKUP_KEY)" },
    wipe: {
      type: "string",
      value: "node",
      multiple: true,
      description: "allow deleting the old data of etcd and the volumes on this control plane's system disk",
    },
    ...commonOptions,
  },
  async run({ names: [cluster = ""], options }) {
    const [{ openTerminal }, { noSnapshot, restore }, { interruptible, report }] = await Promise.all([
      import("../command-line/terminal.ts"),
      import("../backup/commands.ts"),
      import("../command-line/result.ts"),
    ]);
    const next = orrery(`up ${cluster} --refresh`, { isRunning: true });
    const work = restore(cluster, options, interruptible(openTerminal(options)));
    return report(options.json, work, ({ snapshot, continued }) => {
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
