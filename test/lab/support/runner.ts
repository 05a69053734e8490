/** Runs the jobs of the generated workflows like a new runner: in a fresh clone, with an empty home folder. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { parse } from "yaml";
import { githubWorkflows } from "../../../cli/init/workflows.ts";
import { inTests } from "../../../setup/in-tests.js";
import { projectFolder, toolsFolder } from "../../../setup/places.js";
import { checkOutput } from "./unexpected-output.ts";

export const orreryCommand = `node '${join(projectFolder, "cli/main.ts")}' --folder .`;

export class Runner {
  readonly home: string;
  readonly clone: string;
  /** Process of the current step, which leads its process group. */
  process?: ChildProcess;
  log = "";
  private readonly env: NodeJS.ProcessEnv;
  private readonly context: Record<string, string>;

  /**
   * @param lab environment with which the engine finds the lab
   * @param context values of expressions: `secrets.AWS_ACCESS_KEY_ID`
   */
  constructor(repository: string, lab: Record<string, string>, context: Record<string, string>) {
    this.home = mkdtempSync(`${repository}-runner-`);
    this.clone = join(this.home, "clone");
    this.context = context;
    execFileSync("git", ["clone", "--quiet", repository, this.clone]);
    const { PULUMI_HOME, PROXMOX_VE_API_TOKEN, PROXMOX_VE_ENDPOINT, ...others } = lab;
    this.env = {
      ...others,
      HOME: this.home,
      ORRERY_TOOLS: toolsFolder(process.env),
      [inTests]: "1",
      GITHUB_SHA: execFileSync("git", ["rev-parse", "HEAD"], { cwd: this.clone, encoding: "utf8" }).trim(),
      AWS_EC2_METADATA_DISABLED: "true",
      RUNNER_TEMP: this.home,
      GITHUB_OUTPUT: join(this.home, "output"),
      GITHUB_STEP_SUMMARY: join(this.home, "summary"),
    };
  }

  /**
   * Runs the scripts of a job, except the installation of packages, and returns the first exit code that is not 0.
   * @param github client for the job's script
   */
  async job(workflow: string, name: string, stack = "", github?: object): Promise<number> {
    const job = parse(githubWorkflows(orreryCommand)[`.github/workflows/orrery-${workflow}.yml`]).jobs[name];
    const context = { ...this.context, "matrix.stack": stack };
    for (const [key, value] of Object.entries<string>(job.env ?? {})) {
      this.env[key] = value.replace(/\$\{\{ (.*?) \}\}/, (_, expression) => context[expression] ?? "");
    }
    let code = 0;
    for (const step of job.steps.filter(({ run }) => run !== "npm ci")) {
      if (code !== 0 && step.if === undefined) continue;
      // With a ref, the action checks out the newest commit instead of that of the run.
      if (step.with?.ref) await this.run("git pull --quiet");
      if (step.with?.script) await this.script(step.with.script, github);
      const result = step.run ? await this.run(step.run, step.shell === "bash") : 0;
      code ||= result;
    }
    return code;
  }

  /** Runs a script with the environment of the last job. */
  async run(script: string, pipefail = false): Promise<number> {
    // The lab's providers run in this process, and real ones in the engine's folder.
    mkdirSync(join(this.clone, ".orrery/work"), { recursive: true });
    process.chdir(join(this.clone, ".orrery/work"));
    const args = [pipefail ? "-eo" : "-e", ...(pipefail ? ["pipefail"] : []), "-c", script];
    const child = spawn("bash", args, { cwd: this.clone, env: this.env, detached: true });
    this.process = child;
    const start = this.log.length;
    for (const output of [child.stdout, child.stderr]) {
      output.on("data", (text) => {
        this.log += text;
      });
    }
    const [code] = await once(child, "close");
    // The last step deletes the engine's folder.
    process.chdir(this.home);
    checkOutput(this.log.slice(start));
    return code ?? 137;
  }

  read(name: "output" | "summary"): string {
    return existsSync(join(this.home, name)) ? readFileSync(join(this.home, name), "utf8") : "";
  }

  private script(text: string, github?: object): Promise<void> {
    const AsyncFunction = (async () => {}).constructor as FunctionConstructor;
    const context = { repo: { owner: "site", repo: "clusters" }, issue: { number: 7 } };
    const run = new AsyncFunction("require", "process", "github", "context", text);
    return run(createRequire(import.meta.url), { env: this.env }, github, context);
  }
}
