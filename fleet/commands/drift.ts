import { printable } from "../../config/printable.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import type { Drift } from "../drift/find-drift.ts";
import { item } from "../review/markdown-text.ts";

const driftExitCode = 3;

const titles: Record<keyof Drift, string> = {
  conditions: "Conditions",
  failures: "Not checked",
  drift: "Drift",
  undeployed: "Not deployed yet",
  certificates: "Certificates that expire soon",
  newerVersions: "Newer versions",
};

/** Returns the drift that no change of the stack files explains. */
function unexplained({ drift, undeployed = [] }: Drift): string[] {
  return drift.filter((text) => !undeployed.includes(text));
}

function titleOf(found: Drift): string {
  if (unexplained(found).length > 0) return "drift was found";
  if (found.failures.length > 0) return "the check has failed";
  return found.undeployed ? "changes are not deployed yet" : "no drift";
}

export function driftText(found: Drift, isMarkdown: boolean): string {
  const title = titleOf(found);
  const shown = { ...found, drift: unexplained(found) };
  const lists = (Object.entries(titles) as [keyof Drift, string][])
    .map(([key, name]) => ({ name, lines: shown[key] ?? [] }))
    .filter(({ lines }) => lines.length > 0);
  const parts = isMarkdown
    ? [`## Orrery: ${title}`, ...lists.map(({ name, lines }) => `### ${name}\n\n${lines.map(item).join("\n")}`)]
    : [...lists.map(({ name, lines }) => `${name}:\n${printable(lines.join("\n")).replace(/^/gm, "  ")}`), title];
  return `${parts.join("\n\n")}\n`;
}

export default defineCommand({
  names: "[stacks...]",
  details: `Compares the stack files with the running resources and with the machine configurations of the nodes, and changes
nothing. Also lists certificates that expire soon, and newer versions of Talos, Kubernetes and Cilium.

Exit codes
  0  no drift
  1  a stack could not be checked
  2  the command line or a stack file is invalid
  3  drift was found, changes are not deployed yet, or a certificate expires within 30 days`,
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
    format: { type: "string", choices: ["text", "markdown"], description: "format of the result (default: text)" },
  },
  async run({ names, options: { lab, json, folder, format, "allow-undeployed": allowsUndeployed } }) {
    const { findDrift } = await import("../drift/find-drift.ts");
    const { openTerminal, print } = await import("../progress/terminal.ts");
    const { options } = openTerminal({ lab, json: json || format === "markdown" });
    const found = await findDrift({ stacks: names, lab, json, folder, parallel: 2 }, options);
    await print(json ? `${JSON.stringify(found, undefined, 2)}\n` : driftText(found, format === "markdown"));
    if (found.failures.length > 0) return exitCodes.failed;
    return (allowsUndeployed ? unexplained(found) : found.drift).length > 0 ? driftExitCode : exitCodes.ok;
  },
});
