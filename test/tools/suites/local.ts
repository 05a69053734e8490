/**
 * `npm run test:real` runs the files of `test/real` that each CI run has, except those of `npm run test:real:kubernetes`.
 * With `--slow`, it runs those that only `.ci/run all` has. It installs their programs first, and skips nothing.
 * Name folders or files to select them, such as `website` or `servers/login`, and tests with `--grep <part of a title>`.
 */
import { delimiter } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../src/model/message.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { installEnvironments } from "../../../tools/test-tools.ts";
import { type RealFile, realFiles } from "./files.ts";
import { environmentsOf } from "./needs.ts";
import { type Run, runFiles } from "./run-files.ts";

function select(wanted: string[], isSlow: boolean): RealFile[] {
  const all = realFiles(projectFolder).filter(({ command }) => command.split(" ")[0] === "test:real");
  if (wanted.length === 0) return all.filter(({ command }) => command.endsWith("--slow") === isSlow);
  return wanted.flatMap((part) => {
    const files = all.filter(({ name }) => name === part || name.startsWith(`${part}/`));
    if (files.length > 0) return files;
    const folders = [...new Set(all.map(({ name }) => name.split("/")[0]))].join(", ");
    throw new Error(`"${part}" must be one of the folders ${folders}, or a file in one, such as servers/login`);
  });
}

function runOf({ name, path }: RealFile): Run {
  // The servers need neither Pulumi nor talosctl, which `tools/run.js` installs.
  const mocha = name.startsWith("servers/") ? ["node_modules/mocha/bin/mocha.js"] : ["tools/run.js", "mocha"];
  const minutesPerTest = name.startsWith("npm/") ? 30 : 10;
  const strict = ["--fail-zero", "--forbid-pending"];
  const options = ["--no-config", ...strict, "--exit", `--timeout=${minutesPerTest * 60_000}`];
  return { name, command: [process.execPath, ...mocha, ...options, path] };
}

function main(): number {
  const { values, positionals } = parseArgs({
    options: { grep: { type: "string" }, slow: { type: "boolean", default: false } },
    allowPositionals: true,
  });
  const files = select(positionals, values.slow);
  const { folders, problems } = installEnvironments(environmentsOf(files));
  if (problems.length > 0) throw new Error(problems.join("\n"));
  const { passing, failing } = runFiles(files.map(runOf), {
    cwd: projectFolder,
    // The machine's own programs can have other versions. Debian has `ip` and `sysctl` in a folder that users lack.
    env: { ...process.env, PATH: [...folders, process.env.PATH, "/usr/sbin"].join(delimiter) },
    print: console.log,
    args: values.grep === undefined ? [] : ["--grep", values.grep],
  });
  console.log(`\n  ${passing} passing`);
  if (failing > 0) console.log(`  ${failing} failing`);
  return failing > 0 || passing === 0 ? 1 : 0;
}

try {
  process.exitCode = main();
} catch (error) {
  console.error(`error: ${messageOf(error)}`);
  process.exitCode = 2;
}
