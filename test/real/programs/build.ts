/** Builds the programs of other projects from the Go modules in this folder, which pin them with all their dependencies. */
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildFromModule } from "../../../src/setup/go.ts";
import { toolsFolder } from "../../../src/setup/places.js";
import { runTasks } from "../../../src/setup/progress.ts";

/** A change to another project's code. docs/reference/tested.md lists them. */
export interface Patch {
  /** Path of the Go module. */
  module: string;
  /** Path of the file in that module. */
  file: string;
  /** Text that the file must have exactly `times` times. */
  find: string;
  replace: string;
  /** @default 1 */
  times?: number;
}

export interface Recipe {
  /** Folder beside this file, with go.mod and go.sum. */
  name: string;
  /** Go packages, by the names of their programs. `.` is the folder's own package. */
  programs: Record<string, string>;
  ldflags?: string;
  patches?: Patch[];
}

type Task = Parameters<typeof runTasks>[0][number];

const run = promisify(execFile);

/** Returns the folder with the programs of a recipe. It is outside the checkout, and each edit of the recipe gets a new one. */
export function programsFolder(recipe: Recipe): string {
  const pinned = join(import.meta.dirname, recipe.name);
  const files = readdirSync(pinned, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const texts = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8")).sort();
  const id = hash("sha256", JSON.stringify([recipe, texts])).slice(0, 12);
  return join(toolsFolder(process.env), "test", "programs", `${recipe.name}-${id}`);
}

/** Builds the missing programs of a recipe, and shows the progress. */
export async function buildPrograms(recipe: Recipe, signal = new AbortController().signal): Promise<void> {
  if (missingPrograms(recipe).length > 0) await runTasks([taskOf(recipe)], process.stderr, signal);
}

/** Returns the folder with the source of one of the recipe's Go modules, which also has its charts and CRDs. */
export async function sourceFolder({ name }: Recipe, module: string): Promise<string> {
  const pinned = join(import.meta.dirname, name);
  await go(pinned, "mod", "download", module);
  return (await go(pinned, "list", "-m", "-f", "{{.Dir}}", module)).trim();
}

function missingPrograms(recipe: Recipe): [string, string][] {
  const folder = programsFolder(recipe);
  return Object.entries(recipe.programs).filter(([name]) => !existsSync(join(folder, name)));
}

function taskOf(recipe: Recipe): Task {
  return {
    title: recipe.name,
    async run(report, signal) {
      const folder = programsFolder(recipe);
      const module = join(folder, `module-${process.pid}`);
      const settings = { module, ldflags: recipe.ldflags, alternative: "run this test on another machine" };
      try {
        await copyPatched(recipe, module);
        for (const [name, source] of missingPrograms(recipe)) {
          const build = { ...settings, package: source, target: join(folder, name) };
          await buildFromModule(build, process.env, signal, (step) => report(`${name}, ${step}`));
        }
      } finally {
        rmSync(module, { recursive: true, force: true });
      }
    },
  };
}

/** Go refuses to overlay files in its module cache, so a patched module is replaced with a copy. */
async function copyPatched(recipe: Recipe, folder: string): Promise<void> {
  cpSync(join(import.meta.dirname, recipe.name), folder, { recursive: true });
  for (const [module, patches] of Map.groupBy(recipe.patches ?? [], (patch) => patch.module)) {
    const copy = join(folder, "patched", module);
    mkdirSync(copy, { recursive: true });
    await run("cp", ["-R", `${await sourceFolder(recipe, module)}/.`, copy]);
    await run("chmod", ["-R", "u+w", copy]);
    for (const { file, find, replace, times = 1 } of patches) {
      const parts = readFileSync(join(copy, file), "utf8").split(find);
      if (parts.length !== times + 1)
        throw new Error(`${module}/${file} must have "${find}" ${times} times, not ${parts.length - 1}`);
      writeFileSync(join(copy, file), parts.join(replace));
    }
    await go(folder, "mod", "edit", `-replace=${module}=./patched/${module}`);
  }
}

async function go(cwd: string, ...args: string[]): Promise<string> {
  return (await run("go", args, { cwd, env: { ...process.env, GOWORK: "off", GOFLAGS: "" } })).stdout;
}
