/**
 * `npm run test:mutation -- [files or folders] [--guard <name>] [--since <commit>] [--jobs <number>]`: makes small changes
 * to a copy of the guards, and prints those that no test notices. It fails if a whole group is below the minimum score.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../src/model/message.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { changedSince, copyProject, installStryker } from "./copy.ts";
import { type Group, groups, minimumScore } from "./groups.ts";
import { groupLines, type MutatedFiles, scoreLines, shortfalls, survivorLines } from "./report.ts";
import { groupsOf, selectGroups } from "./select.ts";
import { mutate } from "./stryker.ts";

const usage =
  "usage: npm run test:mutation -- [files or folders] [--guard <name>] [--since <commit>] [--jobs <number>]";

await main().catch(fail);

function fail(error: unknown): void {
  console.error(`error: ${messageOf(error)}`);
  process.exitCode = 1;
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      guard: { type: "string", multiple: true },
      since: { type: "string" },
      jobs: { type: "string", default: String(availableParallelism()) },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help) return console.log(usage);
  if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error(`--jobs must be 1 or more, got "${values.jobs}"`);
  // npm changes to the project folder, but paths on the command line refer to the user's.
  const paths = positionals.map((path) => relative(projectFolder, resolve(process.env.INIT_CWD ?? "", path)));
  const changed = values.since === undefined ? undefined : changedSince(values.since);
  const selected = selectGroups(values.guard ? groupsOf(groups, values.guard) : groups, paths, changed);
  if (selected.length === 0) return console.log(`No selected guard has changed since ${values.since}.`);

  const results = await mutateAll(selected, Number(values.jobs));
  if (results.size > 0) console.log(["", ...groupLines(results)].join("\n"));
  // The score of some files is not the score of their group.
  const isWhole = (name: string): boolean => sizeOf(selected, name) === sizeOf(groups, name);
  for (const problem of shortfalls(new Map([...results].filter(([name]) => isWhole(name))), minimumScore))
    fail(problem);
}

function sizeOf(all: Group[], group: string): number | undefined {
  return all.find(({ name }) => name === group)?.sources.length;
}

async function mutateAll(selected: Group[], jobs: number): Promise<Map<string, MutatedFiles>> {
  const strykerPackages = installStryker();
  const stopped = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stopped.abort(new Error("interrupted")));
  const folder = mkdtempSync(join(tmpdir(), "orrery-mutation-"));
  try {
    mkdirSync(join(folder, "tmp"));
    copyProject(join(folder, "project"), strykerPackages);
    const results = new Map<string, MutatedFiles>();
    for (const group of selected) {
      console.log(`== ${group.name} (at ${Math.round(process.uptime())}s)`);
      const files = await mutate(group, { folder, strykerPackages, jobs, signal: stopped.signal }).catch((error) => {
        stopped.signal.throwIfAborted();
        // The other groups still get their scores.
        fail(error);
      });
      if (!files) continue;
      console.log([...survivorLines(files), ...scoreLines(files)].join("\n"));
      results.set(group.name, files);
    }
    return results;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
