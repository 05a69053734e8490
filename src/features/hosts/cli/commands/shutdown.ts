import { backendNote } from "../../../../cli/backend/missing-stack.ts";
import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { checkTimeout } from "../../../../cli/command-line/timeout.ts";
import { projectFolder } from "../../../../cli/project/folders.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Shuts down the named clusters, or all clusters, along with their downstream clusters. Workers stop first,
then the control plane nodes. It doesn't drain nodes, continues after failures, and leaves the hosts running. In a UPS
script, add --yes and --force.`,
  examples: [
    ["Stop the cluster luna", "shutdown luna"],
    ["Stop all clusters from a UPS script, with one minute for each VM", "shutdown --yes --force --timeout 60"],
  ],
  options: {
    yes: { type: "boolean", short: "y", description: "do not ask for confirmation" },
    force: { type: "boolean", description: "continue even if another run is changing nodes" },
    timeout: {
      type: "string",
      value: "seconds",
      description: "time to wait before a VM is powered off (default: 180)",
    },
    verbose,
    ...commonOptions,
  },
  tools: "optional",
  check({ options: { timeout } }) {
    checkTimeout(timeout);
  },
  async run({ names: clusters, options }) {
    const { timeout } = options;
    const [{ confirm, openTerminal }, { interruptible, printResult }, { shutDown }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../power.ts"),
    ]);
    const ask = (names: string[]) => confirm(`This stops all nodes of ${names.join(", ")}.`, "shutdown");
    const request = {
      ...{ ...options, clusters, timeoutSeconds: timeout === undefined ? undefined : Number(timeout) },
      confirm: options.yes || options.lab ? undefined : ask,
    };
    const outcome = await shutDown(request, interruptible(openTerminal(options)));
    const note = outcome.ok && outcome.done.length === 0 ? await backendNote(projectFolder(options), options.lab) : "";
    const code = await printResult(
      outcome,
      options.json,
      `off: ${outcome.done.join(", ") || "no cluster is deployed"}${note}`,
    );
    // A request to a silent backend can still be open, and a UPS script must continue.
    setTimeout(() => process.exit(code), 1000).unref();
    return code;
  },
});
