import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { checkTimeout } from "../../../../cli/command-line/timeout.ts";
import type { UpdateRequest } from "../update-hosts.ts";

export default defineCommand({
  names: "[hosts...]",
  details: `Shows a plan, and then updates the named hosts, or all hosts, one at a time. For each host, it moves the
nodes off like \`maintain\`, runs your command, waits until the host has rebooted and its storage is healthy, and
brings the nodes back like \`resume\`. It stops at the first failure. Run it again with the same command to continue
from there.

Your command runs on this machine, with ORRERY_HOST and ORRERY_HOST_ADDRESS in its environment. With --lab, the
command is skipped, and the simulated host reboots instead.

The command must exit with 0, or with 255 as ssh does when it loses the connection, and the reboot must then begin
within 150 seconds. Orrery only waits for storages that its token can see, so grant PVEAuditor on any others.`,
  examples: [
    ["Show the plan for all hosts", "update-hosts --run ./update-host.sh --dry-run"],
    ["Update and reboot each host with your own script", "update-hosts --run ./update-host.sh"],
    ["Only reboot the host pve01", "update-hosts pve01 --run 'ssh root@$ORRERY_HOST reboot'"],
  ],
  options: {
    run: {
      type: "string",
      value: "command",
      required: true,
      description: "shell command that updates and reboots a host",
    },
    "dry-run": { type: "boolean", description: "only show the plan" },
    "no-migration": { type: "boolean", description: "shut all VMs down instead of migrating them" },
    "optional-reboot": { type: "boolean", description: "continue if a host stays up after the command" },
    "start-over": { type: "boolean", description: "also update the hosts that an unfinished run has updated" },
    timeout: { type: "string", value: "seconds", description: "timeout for each wait on a host (default: 1800)" },
    yes: { type: "boolean", short: "y", description: "do not ask for confirmation" },
    verbose,
    ...commonOptions,
  },
  check({ options: { timeout, run } }) {
    if (run.trim() === "") throw new UsageError("--run requires a value");
    checkTimeout(timeout);
  },
  async run({ names: hosts, options }) {
    const [{ confirm }, { openStoppable, printResult }, { runHostCommand }, { updateHosts }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../host-command.ts"),
      import("../update-hosts.ts"),
    ]);
    const { run, json, lab, timeout, "dry-run": dryRun } = options;
    const terminal = openStoppable(options);
    const command: UpdateRequest["command"] = async (host, address, { api }) => {
      if (!lab) return runHostCommand(run, host, address, json);
      // The lab's hosts have the names of real ones, which the command would reboot with their nodes.
      terminal.log(`  the lab reboots ${host} instead`);
      await api.call("POST", `/nodes/${host}/status`, { command: "reboot" });
      return 0;
    };
    const ask = (names: string[]) => confirm(`This empties and reboots ${names.join(", ")}, one at a time.`, "update");
    const request = {
      ...{ ...options, hosts, command, commandLine: run, dryRun, confirm: options.yes || lab ? undefined : ask },
      ...{ noMigration: options["no-migration"], optionalReboot: options["optional-reboot"] },
      ...{ startOver: options["start-over"], timeoutSeconds: timeout === undefined ? undefined : Number(timeout) },
    };
    const outcome = await updateHosts(request, terminal);
    const { updated } = outcome;
    return printResult(outcome, json, updated.length > 0 ? `updated: ${updated.join(", ")}` : "nothing was changed");
  },
});
