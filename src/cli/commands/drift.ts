import { resultJson } from "../../config/locations.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";

const driftExitCode = 3;

export default defineCommand({
  names: "[stacks...]",
  details: `Compares the stack files with the running resources and the nodes' machine configurations, without changing
anything. It also reports each cluster's health, expiring certificates, known vulnerabilities, and newer versions
of Talos, Kubernetes and Cilium.

Exit codes
  0  no drift; a cluster is skipped while it is shut down, or while one of its
     hosts is off for a maintenance
  1  a stack could not be checked; or, with --strict, there is no drift
     but a cluster is unhealthy
  2  the command line or a stack file is invalid
  3  drift was found, changes are not deployed yet, or the kubeconfig or the
     talosconfig expires within 30 days`,
  examples: [
    ["Check all stacks", "drift"],
    ["Check the cluster luna, and print the result as Markdown for an issue", "drift luna --format markdown"],
  ],
  options: {
    ...commonOptions,
    "allow-undeployed": {
      type: "boolean",
      description: "exit with 0 if the only differences are changes that are not deployed yet",
    },
    strict: { type: "boolean", description: "also fail if a cluster is not healthy" },
    format: { type: "string", choices: ["text", "markdown"], description: "format of the result (default: text)" },
  },
  onlyReads: () => true,
  async run({ names, options: { lab, json, folder, format, strict, "allow-undeployed": allowsUndeployed } }) {
    const { findDrift } = await import("../drift/find-drift.ts");
    const { driftText, unexplained, unhealthy } = await import("../drift/drift-text.ts");
    const { openTerminal, print } = await import("../progress/terminal.ts");
    const { options } = openTerminal({ lab, json: json || format === "markdown" });
    const found = await findDrift({ stacks: names, lab, json, folder, parallel: 2 }, options);
    await print(json ? `${resultJson(found)}\n` : driftText(found, format === "markdown"));
    if (found.failures.length > 0) return exitCodes.failed;
    if ((allowsUndeployed ? unexplained(found) : found.drift).length > 0) return driftExitCode;
    return strict && unhealthy(found).length > 0 ? exitCodes.failed : exitCodes.ok;
  },
});
