/** Runs the same commands with this version and with a baseline. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { configOptions, gitInClone } from "../../../src/util/git.ts";
import { type CommandTime, measureRun, runCommand } from "./measured-run.ts";
import { cpuTimeIn } from "./processes.ts";
import { type Scenario, withChange, writeScenario } from "./scenario.ts";
import { runStatus } from "./status.ts";
import { changeImage } from "./upgrade.ts";

export interface Comparison {
  baselineVersion: string;
  /** Each command has a time for each run. */
  commands: { what: string; own: CommandTime[]; baseline: CommandTime[] }[];
}

const stack = "c001";

interface Step {
  what: string;
  run: (site: Scenario) => Promise<CommandTime>;
  /** Whether it needs a new site for each run. @default false */
  changesSite?: boolean;
}

const pulumiPreview = ["pulumi", "preview", "--expect-no-changes", "--stack", stack];

/** In this order, on one site. */
const steps: Step[] = [
  { what: "first `up`", changesSite: true, run: (site) => measureRun(site, "up", []) },
  { what: "`up`, unchanged", run: (site) => measureRun(site, "up", []) },
  { what: "`preview`, unchanged", run: (site) => measureRun(site, "preview", []) },
  { what: "`status`", run: runStatus },
  {
    what: "`preview`, changed",
    run: (site) => withChange(site, stack, () => measureRun(site, "preview", [])),
  },
  { what: "`outdated`", run: (site) => runCommand(site, ["outdated", "--lab"]) },
  { what: "plain `pulumi preview`", run: runPlainPreview },
  { what: "`pulumi preview` through `exec`", run: (site) => runCommand(site, ["exec", "--lab", ...pulumiPreview]) },
  {
    what: "`up` with an upgrade of Talos",
    changesSite: true,
    run: (site) => {
      changeImage(site);
      return measureRun(site, "up", []);
    },
  },
];

/** Measures the second of two previews in a shell, without the `exec` around it that serves the package's own lab. */
async function runPlainPreview(site: Scenario): Promise<CommandTime> {
  const once = '"$@" >&2; cat /proc/uptime /proc/$$/stat';
  const script = `set -e; cd "$ORRERY_LAB_WORK"; unset NODE_COMPILE_CACHE; ${once}; ${once}; exit`;
  const args = ["exec", "--lab", "sh", "-c", script, "sh", ...pulumiPreview];
  const { output } = await runCommand(site, args, { PULUMI_SKIP_UPDATE_CHECK: "1" });
  const [start = "", before = "", end = "", after = ""] = output.split("\n");
  return {
    wallMs: (Number.parseFloat(end) - Number.parseFloat(start)) * 1000,
    cpuMs: cpuTimeIn(after).childrenMs - cpuTimeIn(before).childrenMs,
  };
}

/**
 * The versions take turns at each command, and the other one begins in the next run, so that other load affects both.
 * @param folders in which the versions are installed
 * @param repeats how many sites each version deploys, and how often the other commands run in each of them
 */
export async function compare(
  folders: Record<"own" | "baseline", string>,
  repeats: { sites: number; runs: number },
  report: (what: string) => void,
): Promise<Comparison> {
  const commands = steps.map((step) => ({ ...step, own: [] as CommandTime[], baseline: [] as CommandTime[] }));
  const versions = ["own", "baseline"] as const;
  for (let site = 0; site < repeats.sites; site += 1) {
    const sites = { own: await committedSite(folders.own), baseline: await committedSite(folders.baseline) };
    for (const command of commands) {
      for (let run = 0; run < (command.changesSite ? 1 : repeats.runs); run += 1) {
        const done = command.own.length;
        report(`${command.what}, run ${done + 1}`);
        for (const version of done % 2 === 0 ? versions : versions.toReversed())
          command[version].push(await command.run(sites[version]));
      }
    }
  }
  const manifest = JSON.parse(readFileSync(join(folders.baseline, "node_modules/orrery/package.json"), "utf8"));
  return { baselineVersion: manifest.version, commands };
}

/** Returns a site of six nodes in a Git repository, so that the guard for old checkouts runs too. */
async function committedSite(folder: string): Promise<Scenario> {
  const site = writeScenario(join(folder, "comparison"), 1, 6);
  writeFileSync(join(site.folder, ".gitignore"), "node_modules\n.orrery\n");
  const author = configOptions("user.name=Benchmark", "user.email=benchmark@example.net", "commit.gpgSign=false");
  for (const args of [["init"], ["add", "."], [...author, "commit", "--message", "Add the site"]]) {
    const { code, stderr } = await gitInClone(site.folder, args);
    if (code !== 0) throw new Error(`git ${args.join(" ")} failed: ${stderr}`);
  }
  return site;
}
