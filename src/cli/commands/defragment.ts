import { commonOptions, defineCommand, verbose } from "../command-line/command.ts";

export default defineCommand({
  names: "<cluster>",
  details: `Defragments the etcd database one member at a time, with the leader last. No node reboots. If all members
are then within their quota, it disarms the NOSPACE alarm. It refuses to run on a cluster with a CORRUPT alarm. After
an interruption, run the same command again. If you have just deleted objects, first wait ten minutes for Kubernetes to
compact its history.`,
  examples: [
    ["Defragment etcd in the cluster luna", "defragment luna"],
    ["Do the same, and print the sizes before and after as JSON", "defragment luna --json"],
  ],
  options: { verbose, ...commonOptions },
  async run({ names: [name = ""], options }) {
    const [{ openTerminal }, { interruptible, report }, { notDeployed, withCluster }, { Defragment }, { sizeText }] =
      await Promise.all([
        import("../progress/terminal.ts"),
        import("../progress/result.ts"),
        import("../context/with-cluster.ts"),
        import("../../operations/nodes/etcd/defragment.ts"),
        import("../../operations/clients/etcd-status.ts"),
      ]);
    const terminal = interruptible(openTerminal(options));
    const work = withCluster(name, { ...options, action: "defragment" }, terminal, ({ cluster, config, log }) =>
      new Defragment({ ...config.rollout, cluster, progress: log, log: (text) => log(`warning: ${text}`) }).run(),
    ).then((result) => ({ cluster: name, ...(result ?? notDeployed(name)) }));
    return report(options.json, work, ({ members, skipped, disarmed }) =>
      [
        ...members.map(
          (each) => `defragmented ${each.node} from ${sizeText(each.beforeBytes)} to ${sizeText(each.afterBytes)}`,
        ),
        ...skipped.map((node) => `skipped ${node}, whose etcd does not answer or is a learner`),
        ...(disarmed ? ["disarmed the alarm NOSPACE"] : []),
      ].join("\n"),
    );
  },
});
