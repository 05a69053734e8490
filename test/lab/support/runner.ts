/** Runs the jobs of the generated workflows like a self-hosted runner, which starts with an empty home folder. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { inTests } from "../../../src/setup/in-tests.ts";
import { projectFolder, toolsFolder } from "../../../src/setup/places.js";
import { testedFile } from "../../support/built-package.ts";
import { holds, installedCommand, interpolate } from "../../support/github.ts";
import { checkOutput } from "./unexpected-output.ts";

export const orreryCommand = `node '${testedFile("src/cli/main.ts")}' --folder .`;

function git(cwd: string, ...args: string[]): string {
  return execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe" }).trim();
}

export class Runner {
  readonly home: string;
  readonly clone: string;
  /** Process of the current step, which leads its process group. */
  process?: ChildProcess;
  log = "";
  /** Exit code of the first step of the last job that failed. */
  code = 0;
  /** Files of the last artifact. */
  uploaded: string[] = [];
  /** Scripts that replace these commands in the steps. */
  readonly commands = { [installedCommand]: orreryCommand, "npm ci": "test -f Pulumi.shared.yaml" };
  private readonly repository: string;
  private readonly sha: string;
  private readonly base: NodeJS.ProcessEnv;
  /** Variables of all steps of the last job. */
  private env: NodeJS.ProcessEnv = {};
  private state?: "cancelled" | "killed";

  /**
   * The run is for the repository's current commit.
   * @param lab environment with which the engine finds the lab
   */
  constructor(repository: string, lab: Record<string, string>) {
    this.repository = repository;
    this.sha = git(repository, "rev-parse", "HEAD");
    this.home = mkdtempSync(`${repository}-runner-`);
    this.clone = join(this.home, "clone");
    mkdirSync(this.clone);
    const { PULUMI_HOME, PROXMOX_VE_API_TOKEN, PROXMOX_VE_ENDPOINT, ...others } = lab;
    this.base = {
      ...others,
      HOME: this.home,
      ORRERY_TOOLS: toolsFolder(process.env),
      [inTests]: "1",
      AWS_EC2_METADATA_DISABLED: "true",
      RUNNER_TEMP: this.home,
      GITHUB_SHA: this.sha,
      GITHUB_REF_NAME: "main",
      GITHUB_REPOSITORY: "site/clusters",
      GITHUB_RUN_ID: "42",
      GITHUB_WORKSPACE: this.clone,
      GITHUB_EVENT_PATH: join(this.home, "event"),
      GITHUB_OUTPUT: join(this.home, "output"),
      GITHUB_STEP_SUMMARY: join(this.home, "summary"),
    };
  }

  /** @param given contexts of the run, with `needs` and `matrix` */
  async job(workflow, name: string, given): Promise<{ result: string; outputs: Record<string, string> }> {
    const job = workflow.jobs[name];
    const context = { ...given, github: { token: "job-token", ...given.github, sha: this.sha }, steps: {}, env: {} };
    const resolved = (values = {}) =>
      Object.fromEntries(Object.entries(values).map(([key, value]) => [key, interpolate(value, context)]));
    context.env = resolved(job.env);
    Object.assign(this, { code: 0, state: undefined, env: {} });
    writeFileSync(join(this.home, "event"), JSON.stringify(context.github.event));
    rmSync(join(this.home, "summary"), { force: true });
    for (const step of job.steps) {
      if (this.state === "killed") break;
      if (!holds(step.if, context, { success: this.code === 0, cancelled: this.state === "cancelled" })) continue;
      const env = { ...this.base, GITHUB_WORKFLOW: workflow.name, ...context.env, ...resolved(step.env) };
      Object.assign(this.env, env);
      writeFileSync(join(this.home, "output"), "");
      if (step.uses) await this.action(step.uses, resolved(step.with));
      else {
        const folder = step["working-directory"] ?? workflow.defaults?.run["working-directory"] ?? ".";
        const script = Object.entries(this.commands).reduce((text, [from, to]) => text.replace(from, to), step.run);
        const code = await this.run(script, { env, folder, pipefail: step.shell === "bash" });
        this.code ||= code;
      }
      const outputs = [...this.read("output").matchAll(/^(\w+)=(.*)$/gm)].map(([, ...pair]) => pair);
      context.steps[step.id] = { outputs: Object.fromEntries(outputs) };
    }
    const result = this.state === "cancelled" ? "cancelled" : this.code === 0 ? "success" : "failure";
    return { result, outputs: resolved(job.outputs) };
  }

  /** Only signals the step's own process. */
  cancel(): void {
    this.state = "cancelled";
    this.process.kill("SIGINT");
  }

  /** Ends the job as a power failure does, without any further step. */
  kill(): void {
    this.state = "killed";
    process.kill(-this.process.pid, "SIGKILL");
  }

  /** Runs a script, by default with the variables of the last job. */
  async run(script: string, { env = this.env, folder = ".", pipefail = false } = {}): Promise<number> {
    // The lab's providers run in this process, and real ones in the engine's folder.
    mkdirSync(join(this.clone, folder, ".orrery/work"), { recursive: true });
    process.chdir(join(this.clone, folder, ".orrery/work"));
    const args = [pipefail ? "-eo" : "-e", ...(pipefail ? ["pipefail"] : []), "-c", script];
    const child = spawn("bash", args, { cwd: join(this.clone, folder), env, detached: true });
    this.process = child;
    const start = this.log.length;
    for (const output of [child.stdout, child.stderr]) {
      output.on("data", (text) => {
        this.log += text;
      });
    }
    const [code] = await once(child, "close");
    // The last step deletes the engine's folder.
    process.chdir(projectFolder);
    checkOutput(this.log.slice(start));
    return code ?? 137;
  }

  read(name: "output" | "summary"): string {
    return existsSync(join(this.home, name)) ? readFileSync(join(this.home, name), "utf8") : "";
  }

  private async action(uses: string, inputs: Record<string, string>): Promise<void> {
    if (uses.startsWith("actions/checkout@")) this.checkOut(inputs.ref);
    if (uses.startsWith("actions/github-script@")) await this.script(inputs.script);
    // The action follows links. Source: actions/upload-artifact, src/shared/search.ts.
    if (uses.startsWith("actions/upload-artifact@"))
      this.uploaded = inputs.path
        .match(/^[^!\n].*/gm)
        .flatMap((path) => globSync("**/*.*", { cwd: join(this.clone, path, "/") }).map((file) => join(path, file)));
  }

  /** Source: actions/checkout v5, src/git-directory-helper.ts and src/ref-helper.ts. */
  private checkOut(ref?: string): void {
    git(this.clone, "init");
    git(this.clone, "clean", "-ffdx");
    git(this.clone, "fetch", this.repository, "+HEAD:refs/remotes/origin/main");
    // Without a ref, the action moves the remote branch back to the commit of the run.
    if (!ref) git(this.clone, "update-ref", "refs/remotes/origin/main", this.sha);
    git(this.clone, "checkout", "--force", "--detach", ref === this.sha ? ref : "refs/remotes/origin/main");
  }

  private script(text: string): Promise<void> {
    const call = async (method: string, path: string, body?: string) => {
      const url = `${this.env.GITHUB_API_URL}/repos/site/clusters/issues/${path}`;
      const headers = { authorization: "Bearer job-token" };
      return (await fetch(url, { method, headers, body: body && JSON.stringify({ body }) })).json();
    };
    const issues = {
      createComment: ({ issue_number, body }) => call("POST", `${issue_number}/comments`, body),
      updateComment: ({ comment_id, body }) => call("PATCH", `comments/${comment_id}`, body),
    };
    const github = { paginate: (_, { issue_number }) => call("GET", `${issue_number}/comments`), rest: { issues } };
    const context = { repo: { owner: "site", repo: "clusters" }, issue: { number: 7 } };
    const AsyncFunction = (async () => {}).constructor as FunctionConstructor;
    const run = new AsyncFunction("require", "process", "github", "context", text);
    return run(createRequire(import.meta.url), { env: this.env }, github, context);
  }
}
