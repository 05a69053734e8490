import { commonOptions, defineCommand } from "../command-line/command.ts";

export default defineCommand({
  names: "<cluster>",
  details:
    "Saves an encrypted snapshot of etcd: in the bucket of the add-on talos-backup, or in .orrery/snapshots without it.\n" +
    "With the add-on, it also runs the scheduled job, unless that has already succeeded with its current settings.\n" +
    "If etcd has no quorum, it copies the database of a control plane.",
  options: commonOptions,
  async run({ names: [cluster = ""], options }) {
    const [{ openTerminal }, { backUp }, { interruptible, report }] = await Promise.all([
      import("../command-line/terminal.ts"),
      import("../backup/commands.ts"),
      import("../command-line/result.ts"),
    ]);
    const work = backUp(cluster, options, interruptible(openTerminal(options)));
    return report(options.json, work, ({ snapshot }) => `saved a snapshot of etcd as ${snapshot}`);
  },
});
