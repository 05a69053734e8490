import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { aimsTable, cpuTable, linesOf, type Results, sizesTable } from "./report.ts";

const begin = "<!-- results: begin -->";
const end = "<!-- results: end -->";

/** Replaces the results between the two markers of a page, and keeps all other text. */
export function writePage(file: string, results: Results): void {
  const page = existsSync(file) ? readFileSync(file, "utf8") : `# Benchmarks\n\n${begin}\n${end}\n`;
  const [before, rest] = page.split(begin);
  const after = rest?.split(end)[1];
  if (before === undefined || after === undefined)
    throw new Error(`${file} does not contain the markers for the results`);
  writeFileSync(file, `${before}${begin}\n\n${resultText(results)}\n\n${end}${after}`);
}

export function resultText(results: Results): string {
  const machine = `${cpus().length} cores (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB of memory, Node.js ${process.versions.node}`;
  const commit = spawnSync("git", ["rev-parse", "--short", "HEAD"], { cwd: import.meta.dirname, encoding: "utf8" });
  const { version } = JSON.parse(readFileSync(new URL("../../../package.json", import.meta.url), "utf8"));
  const own = `version ${version}${commit.status === 0 ? ` at commit ${commit.stdout.trim()}` : ""}`;
  return [
    `Measured ${results.tarball ?? own} on ${machine}.`,
    "## Aims",
    aimsTable(linesOf(results)),
    ...(results.plainPreview ? ["## CPU time of a plain preview", cpuTable(results.plainPreview)] : []),
    "## Sizes",
    sizesTable([...results.nodes, ...results.clusters]),
  ].join("\n\n");
}
