/** A whole example in the lab. The commands of its page deploy it, and those of the generated workflow change it. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stagesOf } from "../../../src/cli/ci/stages.ts";
import { upFlags } from "../../../src/cli/ci/steps.ts";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { Repositories } from "../../../src/lab/git/repositories.ts";
import { parseClusterKey } from "../../../src/lab/kubernetes/cluster-keys.ts";
import { siteOf } from "../../../src/lab/lab.ts";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import { followPage } from "./follow-page.ts";
import { TestSite } from "./site.ts";

type Stage = "staging" | "production";

function git(cwd: string, ...args: string[]): void {
  execFileSync("git", ["-c", "user.name=Test", "-c", "user.email=test@example.net", ...args], { cwd, stdio: "pipe" });
}

function commitAll(folder: string): void {
  git(folder, "add", "--all");
  git(folder, "commit", "--allow-empty", "--message", "change");
}

export class TeamSite extends TestSite {
  private readonly lab = join(this.folder, ".orrery/lab");
  private readonly page: string;

  /** Creates an empty folder. Each test begins with {@link followPage}. */
  constructor(example: string) {
    super([], example, mkdtempSync(join(tmpdir(), "orrery-team-")));
    rmSync(join(this.folder, "Pulumi.yaml"));
    this.page = `examples/${example}/README.md`;
  }

  /** Runs the commands of the example's page on its unedited files, and returns the transcript. */
  async followPage(): Promise<string> {
    const transcript = await followPage(this.page, this.folder);
    appendFileSync(join(this.folder, ".gitignore"), "key.txt\n");
    git(this.folder, "init", "--initial-branch", "main");
    return transcript;
  }

  /**
   * Commits the edits, and runs the workflow's `up` for each stack. It runs in this process, where calls of the lab's tools are faster.
   * @throws Error with the causes of the first command that fails
   */
  async merge(stages: Stage[] = ["staging", "production"]): Promise<Record<string, StackOutcome>> {
    commitAll(this.folder);
    const matrix = { shared: ["shared"], ...stagesOf(readStackFiles(this.folder).clusters) };
    const jobs = ["shared", ...stages] as const;
    const outcomes: Record<string, StackOutcome> = {};
    for (const stack of jobs.flatMap((job) => matrix[job])) {
      const line = ["up", ...upFlags(true), stack].join(" ");
      const { ok, stacks } = await this.run(line, undefined, { skipUpToDate: true });
      assert.ok(ok, `${line}: ${JSON.stringify(stacks.map(({ failure, skipped }) => failure ?? skipped))}`);
      for (const outcome of stacks) outcomes[outcome.stack] = outcome;
    }
    return outcomes;
  }

  /** Pushes a commit to the repository that Argo CD or Flux reads. */
  async push(change: (checkout: string) => unknown): Promise<void> {
    const [url = ""] = siteOf(readStackFiles(this.folder)).repositories;
    const checkout = join(this.folder, ".orrery/checkout");
    rmSync(checkout, { recursive: true, force: true });
    git(this.folder, "clone", new Repositories(join(this.lab, "repositories")).create(url), checkout);
    await change(checkout);
    commitAll(checkout);
    git(checkout, "push");
  }

  /** @param object content of the file `object.json` */
  async kubectl(stack: string, line: string, object = {}): Promise<string> {
    const { stdout, stderr, code } = await callInFolder(this.lab, "kubectl", {
      args: ["--kubeconfig", "kubeconfig", ...line.split(" ")],
      files: { kubeconfig: this.read(`.orrery/lab/${stack}/kubeconfig`), "object.json": JSON.stringify(object) },
      env: {},
    });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  /** Advances the time in steps. The lab's controllers run when a client sends a request. */
  async wait(stack: string, ...steps: number[]): Promise<void> {
    for (const seconds of steps) {
      await this.pass(seconds);
      await this.kubectl(stack, "get namespaces");
    }
  }

  /** Returns the state of a downstream cluster, or of the first cluster with its own stack. */
  cluster(downstream?: string, world = this.world()) {
    const clusters = Object.entries(world.parts.kubernetes?.clusters ?? {});
    const found = clusters.find(([key]) => parseClusterKey(key).downstream === downstream);
    return found?.[1] ?? assert.fail(`there is no cluster ${downstream}`);
  }

  /** Returns the names of the machines of a downstream cluster. */
  machines(downstream: string): string[] {
    const prefix = `Machine.cluster.x-k8s.io/${downstream}/`;
    const keys = Object.keys(this.cluster().objects).filter((key) => key.startsWith(prefix));
    return keys.map((key) => key.slice(prefix.length)).sort();
  }

  /** Asserts that each namespace has workloads, and that the pods of all charts can start. */
  assertRuns(namespaces: string, downstream?: string): void {
    const { objects, workloads } = this.cluster(downstream);
    const keys = Object.keys({ ...objects, ...workloads });
    const missing = namespaces.split(" ").filter((name) => !keys.some((key) => key.includes(`.apps/${name}/`)));
    const stuck = Object.keys(workloads).filter((key) => workloads[key]?.readyAtMs === undefined);
    assert.deepEqual({ missing, stuck }, { missing: [], stuck: [] });
  }

  /** Returns the Applications of Argo CD that are not synced and healthy. */
  failedApplications(downstream?: string): string[] {
    const all = Object.values(this.cluster(downstream).objects).filter(({ kind }) => kind === "Application");
    assert.notEqual(all.length, 0);
    return all
      .filter(({ status }) => status?.sync?.status !== "Synced" || status.health?.status !== "Healthy")
      .map(({ metadata, status }) => `${metadata.name}: ${JSON.stringify(status)}`);
  }
}
