/** Derives the jobs of the nightly workflow from the test files. docs/contributing.md describes the tags of their headers. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Source, sources } from "./needs.ts";
import { type Run, suites } from "./suites.ts";

/** An entry of the workflow's matrix. */
export interface Job {
  name: string;
  minutes: number;
  /** Packages, separated by spaces. */
  apt: string;
  conda: string;
  /** Lines of test/real/servers/images.txt. */
  images: string;
  script: string;
  asRoot: boolean;
}

export interface Plan {
  jobs: Job[];
  /** Files that a hosted runner cannot run. */
  manual: { name: string; reason: string }[];
}

/** A test file in `test/real`. */
export interface SuiteFile {
  /** Such as `servers/login`. */
  name: string;
  /** The runs, with the needs of the file, or the reason why the file is only run by hand. */
  runs: Run[] | string;
}

/** @throws Error for a file that has neither a command nor a reason */
export function suiteFiles(root: string): SuiteFile[] {
  return globSync("test/real/**/*.test.ts", { cwd: root })
    .sort()
    .flatMap((path): SuiteFile[] => {
      const name = path.slice("test/real/".length, -".test.ts".length);
      const [folder = "", ...rest] = name.split("/");
      const file = join(root, path);
      const suite = tagsOf(file, "manual")[0] ?? suites[folder];
      if (!suite) throw new Error(`${path} has no command; add it to test/tools/suites/suites.ts`);
      if (typeof suite === "string") return [{ name, runs: suite }];
      const runs = suite({ path, name: rest.join("/"), driver: tagsOf(file, "driver")[0] });
      return [{ name, runs: runs.map((run) => ({ ...run, needs: [...needsOf(file), ...(run.needs ?? [])] })) }];
    });
}

export function planNightly(root: string): Plan {
  const plan: Plan = { jobs: [], manual: [] };
  for (const { name, runs } of suiteFiles(root)) {
    if (typeof runs === "string") plan.manual.push({ name, reason: runs });
    else plan.jobs.push(...runs.map((run) => jobOf(name, run)));
  }
  return plan;
}

function tagsOf(file: string, tag: string): string[] {
  const [, header = ""] = /^\/\*(\*.*?)\*\//s.exec(readFileSync(file, "utf8")) ?? [];
  return [...header.matchAll(new RegExp(`\\* @${tag} +(\\S.*)`, "g"))].map(([, value = ""]) => value.trim());
}

/** Includes the needs of the files that it imports from its folder `support`. */
function needsOf(file: string): string[] {
  const imports = readFileSync(file, "utf8").match(/(?<=from ")\.\/support\/[^"]+/g) ?? [];
  const files = [file, ...imports.map((path) => join(dirname(file), path))];
  return files.flatMap((each) => tagsOf(each, "needs")).flatMap((line) => line.split(/ +/));
}

function jobOf(name: string, { commands, needs = [], setUp = [], asRoot = false, variant, minutes = 60 }: Run): Job {
  const used = needs.map((need): Source => {
    const source = sources[need];
    if (source) return source;
    throw new Error(`${name} needs "${need}"; add it to test/tools/suites/needs.ts or test/real/servers/images.txt`);
  });
  const all = (key: Exclude<keyof Source, "asRoot">): string[] => [...new Set(used.flatMap((each) => each[key] ?? []))];
  return {
    name: variant ? `${name} (${variant})` : name,
    minutes,
    apt: all("apt").join(" "),
    conda: all("conda").join(" "),
    images: all("image").join("\n"),
    script: [...all("commands"), ...setUp, ...commands].join("\n"),
    asRoot: asRoot || used.some((each) => each.asRoot),
  };
}
