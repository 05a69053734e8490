import { backendNote } from "../../../../cli/backend/missing-stack.ts";
import { commonOptions, defineCommand, verbose } from "../../../../cli/command-line/command.ts";
import { projectFolder } from "../../../../cli/project/folders.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Starts the named clusters, or all clusters, along with their downstream clusters. It starts the control
plane nodes first, then the workers, and waits until they are healthy. It also waits for hosts that are still booting.
You have to power on bare-metal machines yourself.`,
  examples: [
    ["Start all clusters", "power-on"],
    ["Start the cluster luna and its downstream clusters", "power-on luna"],
  ],
  options: {
    yes: { type: "boolean", short: "y", hidden: true, description: "has no effect, because the command never asks" },
    verbose,
    ...commonOptions,
  },
  async run({ names: clusters, options }) {
    const [{ openTerminal }, { interruptible, printResult }, { powerOn }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../power.ts"),
    ]);
    const outcome = await powerOn({ ...options, clusters }, interruptible(openTerminal(options)));
    const note = outcome.ok && outcome.done.length === 0 ? await backendNote(projectFolder(options), options.lab) : "";
    return printResult(outcome, options.json, `healthy: ${outcome.done.join(", ") || "no node"}${note}`);
  },
});
