/** Runs the same commands with this version and with a baseline. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { configOptions, gitInClone } from "../../machines/tools/git.ts";
import { type CommandTime, runCommand, runFleet } from "./fleet-run.ts";
import { type Scenario, withChange, writeScenario } from "./scenario.ts";
import { runStatus } from "./status.ts";
import { changeImage } from "./upgrade.ts";

export interface Comparison {
  baselineVersion: string;
  /** Each command has a time for each run. */
  commands: { what: string; own: CommandTime[]; baseline: CommandTime[] }[];
}

const stack = "c001";

/** In this order, on one site. */
const steps: Record<string, (site: Scenario) => Promise<CommandTime>> = {
  "first `up`": (site) => runFleet(site, "up", []),
  "`up`, unchanged": (site) => runFleet(site, "up", []),
  "`preview`, unchanged": (site) => runFleet(site, "preview", []),
  "`preview`, changed": (site) => withChange(site, stack, () => runFleet(site, "preview", [])),
  "`pulumi preview` through `exec`": (site) =>
    runCommand(site, ["exec", "--lab", "pulumi", "preview", "--expect-no-changes", "--stack", stack]),
  "`status`": runStatus,
  "`outdated`": (site) => runCommand(site, ["outdated", "--lab"]),
  "`up` with an upgrade of Talos": (site) => {
    changeImage(site);
    return runFleet(site, "up", []);
  },
};

/**
 * The versions take turns at each command, and the other one begins in the next run, so that other load affects both.
 * @param folders in which the versions are installed
 */
export async function compare(
  folders: Record<"own" | "baseline", string>,
  runs: number,
  report: (what: string) => void,
): Promise<Comparison> {
  const commands = Object.entries(steps).map(([what, step]) => ({
    what,
    step,
    own: [] as CommandTime[],
    baseline: [] as CommandTime[],
  }));
  const versions: ("own" | "baseline")[] = ["own", "baseline"];
  for (let run = 1; run <= runs; run += 1) {
    const sites = { own: await committedSite(folders.own), baseline: await committedSite(folders.baseline) };
    for (const command of commands) {
      report(`${command.what}, run ${run} of ${runs}`);
      for (const version of versions) command[version].push(await command.step(sites[version]));
    }
    versions.reverse();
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
