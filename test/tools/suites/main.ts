/** Prints the summary of the nightly workflow in Markdown, or its matrix with `--json`. It needs no npm packages. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { planNightly } from "./plan.ts";

const { json } = parseArgs({ options: { json: { type: "boolean" } } }).values;
const { jobs, manual } = planNightly(join(import.meta.dirname, "../../.."));

const summary = [
  `## ${manual.length} files do not run on a hosted runner\n`,
  ...manual.map(({ name, reason }) => `- ${name}: ${reason}`),
  `\n## ${jobs.length} jobs\n`,
  ...jobs.map(({ name, script }) => `- ${name}: \`${script.replaceAll("\n", " && ")}\``),
];
console.log(json ? JSON.stringify(jobs) : summary.join("\n"));
