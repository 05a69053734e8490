import { orrery } from "../../config/command-name.ts";
import { UsageError } from "../command-line/arguments.ts";
import { defineCommand } from "../command-line/command.ts";
import { checkTimeout } from "../command-line/timeout.ts";
import type { Terminal } from "../progress/terminal.ts";
import { projectFolder } from "../project/folders.ts";
import { forgottenLabHint } from "../run/lab-hint.ts";
import { perform } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, stackRequest, unusedYes } from "../run/stack-options.ts";
import type { RunOutcome } from "../summary/outcome.ts";

const waitSeconds = 600;

export default defineCommand({
  names: "[stacks...]",
  details: `Shows the health of all stacks, with the cause of each problem. If you name a cluster, or if it's unhealthy,
you also get its nodes and add-ons. It warns about a failed up, undeployed changes, pending restarts, expiring
certificates and unused boot images. It doesn't run the Pulumi program. Health only affects the exit code with --wait
or --strict.

If the site has a bucket, --strict also fails for a PVC or database without a current backup, unless it's listed in
\`backup.exclude\`. So do overdue etcd snapshots and a missing recovery file.`,
  examples: [
    ["Show all stacks", "status"],
    ["Show the nodes and add-ons of the cluster luna in the lab", "status luna --lab"],
    ["Wait up to five minutes until the cluster luna is healthy", "status luna --wait --timeout 300"],
    ["Fail unless the nodes and all add-ons of luna work", "status luna --strict"],
  ],
  options: {
    wait: { type: "boolean", description: "wait until nodes and etcd are healthy; otherwise, the exit code is 1" },
    timeout: { type: "string", value: "seconds", description: `timeout for --wait (default: ${waitSeconds})` },
    strict: {
      type: "boolean",
      description: "exit with 1 unless the add-ons and data backups are healthy too; --wait then waits for them",
    },
    yes: unusedYes,
    ...engineOptions,
  },
  check(call) {
    if (call.options.timeout !== undefined && !call.options.wait) throw new UsageError("--timeout requires --wait");
    checkTimeout(call.options.timeout);
    checkEngineOptions(call);
  },
  // The function `status` in ../run/status/status.ts lists the steps for each stack.
  onlyReads: () => true,
  async run(call) {
    const request = stackRequest("status", call);
    const project = projectFolder(request);
    const read = async (terminal: Terminal): Promise<RunOutcome | undefined> => {
      const { wait, strict } = call.options;
      if (!wait && !strict) return (await import("../run/run.ts")).runRequest(request, terminal.options);
      // Without its file, nothing says which health checks and backups a cluster must have.
      if (strict && request.stacks.length === 0)
        (await import("../cluster-state/stack-selection.ts")).select(project, { ...request, readsStates: true });
      const [{ strictStatus, waitForHealth }, { interruptible }] = await Promise.all([
        import("../run/status/wait-for-health.ts"),
        import("../progress/result.ts"),
      ]);
      if (!wait) return strictStatus(request, terminal);
      const seconds = Number(call.options.timeout ?? waitSeconds);
      return waitForHealth(request, seconds, interruptible(terminal), strict ? "backups" : "nodes");
    };
    const inLab = orrery(["status", ...request.stacks].join(" "), { lab: true });
    const hint = !request.lab && !request.json && forgottenLabHint(project, inLab);
    if (!hint) return perform(request, read);
    return perform(request, async (terminal) => {
      const outcome = await read(terminal);
      if (outcome?.stacks.every(({ result }) => result !== "shown")) terminal.log(hint);
      return outcome;
    });
  },
});
