import { printable } from "../../config/printable.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import type { Drift } from "../drift/find-drift.ts";
import { item } from "../review/markdown-text.ts";

const driftExitCode = 3;

const titles: Record<keyof Drift, string> = {
  conditions: "Conditions",
  failures: "Not checked",
  drift: "Drift",
  certificates: "Certificates that expire soon",
  newerVersions: "Newer versions",
};

export function driftText(found: Drift, isMarkdown: boolean): string {
  const title =
    found.drift.length > 0 ? "drift was found" : found.failures.length > 0 ? "the check has failed" : "no drift";
  const lists = (Object.entries(titles) as [keyof Drift, string][])
    .map(([key, name]) => ({ name, lines: found[key] ?? [] }))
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
  3  drift was found, or a certificate expires within 30 days`,
  examples: [
    ["Check all stacks", "drift"],
    ["Check the cluster luna, and print the result as Markdown for an issue", "drift luna --format markdown"],
  ],
  options: {
    ...commonOptions,
    format: { type: "string", choices: ["text", "markdown"], description: "format of the result (default: text)" },
  },
  async run({ names, options: { lab, json, folder, format } }) {
    const { findDrift } = await import("../drift/find-drift.ts");
    const { openTerminal, print } = await import("../progress/terminal.ts");
    const { options } = openTerminal({ lab, json: json || format === "markdown" });
    const found = await findDrift({ stacks: names, lab, json, folder, parallel: 2 }, options);
    await print(json ? `${JSON.stringify(found, undefined, 2)}\n` : driftText(found, format === "markdown"));
    if (found.failures.length > 0) return exitCodes.failed;
    return found.drift.length > 0 ? driftExitCode : exitCodes.ok;
  },
});
