/** Derives the jobs of the nightly workflow from the test files. docs/contributing.md describes the tags of their headers. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Source, sources } from "./needs.ts";
import { labSuites, type Run, suites } from "./suites.ts";

/** An entry of the workflow's matrix. */
export interface Job {
  name: string;
  minutes: number;
  /** Packages, separated by spaces. */
  apt: string;
  conda: string;
  /** Lines of test/services/images.txt. */
  images: string;
  script: string;
  asRoot: boolean;
}

export interface Plan {
  jobs: Job[];
  /** Files that a hosted runner cannot run. */
  manual: { name: string; reason: string }[];
}

/** @throws Error for a file that has neither a job nor a reason */
export function planNightly(root: string): Plan {
  const plan: Plan = { jobs: [], manual: [] };
  for (const path of globSync("test/**/*.test.ts", { cwd: root }).sort()) {
    const name = path.slice("test/".length, -".test.ts".length);
    const [folder = "", ...rest] = name.split("/");
    if (labSuites.includes(folder)) continue;
    const file = join(root, path);
    const suite = tagsOf(file, "manual")[0] ?? suites[folder];
    if (!suite) throw new Error(`${path} has no command; add it to test/nightly/suites.ts`);
    if (typeof suite === "string") {
      plan.manual.push({ name, reason: suite });
    } else {
      const runs = suite({ path, name: rest.join("/"), driver: tagsOf(file, "driver")[0] });
      plan.jobs.push(...runs.map((run) => jobOf(name, run, needsOf(file))));
    }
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

function jobOf(name: string, { commands, needs = [], variant, minutes = 60 }: Run, ofFile: string[]): Job {
  const used = [...ofFile, ...needs].map((need): Source => {
    const source = sources[need];
    if (source) return source;
    throw new Error(`${name} needs "${need}"; add it to test/nightly/needs.ts or test/services/images.txt`);
  });
  const all = (key: Exclude<keyof Source, "asRoot">): string[] => [...new Set(used.flatMap((each) => each[key] ?? []))];
  return {
    name: variant ? `${name} (${variant})` : name,
    minutes,
    apt: all("apt").join(" "),
    conda: all("conda").join(" "),
    images: all("image").join("\n"),
    script: [...all("commands"), ...commands].join("\n"),
    asRoot: used.some(({ asRoot }) => asRoot),
  };
}
