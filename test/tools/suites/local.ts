/**
 * `npm run test:real [-- <folders or files>] [--grep <part of a title>]` runs the test files in `test/real`, such as
 * `website` or `servers/login`. It skips a file if this machine lacks one of its `@needs`, and fails if you name single
 * files and it skips one. It never uses Proxmox VE hosts, even if the environment has a token.
 */
import { delimiter } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../model/message.ts";
import { projectFolder } from "../../../setup/places.js";
import { installServers, installTestTools } from "../../../tools/test-tools.js";
import { type SuiteFile, suiteFiles } from "./plan.ts";
import { runFiles } from "./run-files.ts";

function select(wanted: string[]): SuiteFile[] {
  const all = suiteFiles(projectFolder);
  if (wanted.length === 0) return all;
  return wanted.flatMap((part) => {
    const files = all.filter(({ name }) => name === part || name.startsWith(`${part}/`));
    if (files.length > 0) return files;
    throw new Error(`"${part}" must be a folder or a file in test/real, such as servers or servers/login`);
  });
}

async function main(): Promise<number> {
  const { values, positionals: named } = parseArgs({
    options: { grep: { type: "string" } },
    allowPositionals: true,
  });
  const { grep } = values;
  const files = select(named);
  const needs = files.flatMap(({ runs }) => (typeof runs === "string" ? [] : runs.flatMap((run) => run.needs ?? [])));
  const needsServers = needs.some((need) => /^(etcd|helm|kube)/.test(need));
  const { folders, problems } = needsServers ? installServers() : { folders: [], problems: [] };
  if (needs.includes("chromium")) problems.push(...installTestTools(["chromium"]));
  for (const problem of problems) console.error(`set-up: ${problem}`);
  const { passing, failing, skippedFiles } = await runFiles(files, {
    cwd: projectFolder,
    env: { ...process.env, PATH: [process.env.PATH, ...folders].join(delimiter) },
    print: console.log,
    args: grep === undefined ? [] : ["--grep", grep],
  });
  console.log(`\n${skippedFiles} of ${files.length} files of the other suites were skipped\n  ${passing} passing`);
  if (failing > 0) console.log(`  ${failing} failing`);
  const areAllNamed = files.every(({ name }) => named.includes(name));
  return failing > 0 || passing === 0 || (areAllNamed && skippedFiles > 0) ? 1 : 0;
}

process.exitCode = await main().catch((error: unknown) => {
  console.error(`error: ${messageOf(error)}`);
  return 2;
});
