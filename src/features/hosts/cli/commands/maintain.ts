import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { orrery } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<host>",
  details: `Shows a plan, and then takes every cluster's nodes off a Proxmox VE host. It migrates VMs where it can,
and drains and shuts down the other nodes. It refuses if a cluster would lose quorum or its last schedulable node, or if
Ceph or high availability can't spare the host. Run \`resume\` to bring the nodes back.`,
  examples: [
    ["Show what would happen to each node on the host pve01", "maintain pve01 --dry-run"],
    ["Take the nodes off that host", "maintain pve01"],
    ["Shut its nodes down, even those that could migrate", "maintain pve01 --no-migration"],
  ],
  options: {
    "dry-run": { type: "boolean", description: "only show the plan" },
    "no-migration": { type: "boolean", description: "shut all VMs down instead of migrating them" },
    yes: { type: "boolean", short: "y", description: "do not ask for confirmation" },
    verbose,
    ...commonOptions,
  },
  async run({ names: [host = ""], options }) {
    const [{ confirm }, { openStoppable, printResult }, { maintainHost }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../maintenance.ts"),
    ]);
    const { "dry-run": dryRun, "no-migration": noMigration } = options;
    const ask = options.yes || options.lab ? undefined : () => confirm(`This takes all nodes off ${host}.`, host);
    const outcome = await maintainHost({ ...options, host, dryRun, noMigration, confirm: ask }, openStoppable(options));
    const isPlan = dryRun && outcome.plan.length > 0;
    const text = isPlan
      ? "nothing was changed"
      : `no node runs on ${host}; afterwards, run \`${orrery(`resume ${host}`)}\``;
    return printResult(outcome, options.json, text);
  },
});
