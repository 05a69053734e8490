import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes, verbose, yesOption } from "../../../../cli/command-line/command.ts";
import { printError } from "../../../../cli/command-line/screen-text.ts";
import { resultJson } from "../../../../config/locations.ts";

export default defineCommand({
  names: "[cluster] [nodes...]",
  details: `Does a rolling reboot, and only takes a node down while its cluster can spare it. Name a cluster and its
nodes, or use --host to reboot the nodes on a Proxmox VE host. --host covers all clusters, unless you name one.`,
  examples: [
    ["Reboot two workers of the cluster luna", "reboot luna lunawk01 lunawk02"],
    ["Restart a VM to apply its pending changes", "reboot luna lunawk01 --power-cycle"],
    ["Reboot the nodes of all clusters on the host pve01", "reboot --host pve01"],
  ],
  options: {
    host: { type: "string", value: "name", description: "reboot all nodes on this host" },
    "power-cycle": {
      type: "boolean",
      description:
        "power-cycle VMs, to apply pending changes or recover a hung node; boot bare metal through its firmware",
    },
    yes: yesOption,
    verbose,
    ...commonOptions,
  },
  check({ names: [, ...nodes], options }) {
    if ((options.host === undefined) === (nodes.length === 0)) {
      throw new UsageError("reboot expects either a cluster and its nodes, or --host");
    }
  },
  async run({ names: [cluster, ...nodes], options }) {
    const [{ print }, { openStoppable }, { rebootNodes }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../reboot.ts"),
    ]);
    const terminal = openStoppable(options);
    const request = { ...options, cluster, nodes, powerCycle: options["power-cycle"] };
    const outcome = await rebootNodes(request, terminal.options, terminal.log);
    if (options.json) await print(`${resultJson(outcome)}\n`);
    else if (outcome.ok) await print(`rebooted ${outcome.rebooted.join(", ")}\n`);
    else {
      const remaining = outcome.remaining.length > 0 ? `not finished: ${outcome.remaining.join(", ")}\n` : "";
      printError(`${outcome.error}\n${remaining}`);
    }
    return outcome.ok ? exitCodes.ok : exitCodes.failed;
  },
});
