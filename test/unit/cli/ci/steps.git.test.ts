/** Runs the generated workflows with their real steps. A stub takes the place of the commands that those start. */
import assert from "node:assert/strict";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { githubWorkflows } from "../../../../src/cli/init/workflows.ts";
import { exampleFolder, projectFolder } from "../../../../src/setup/places.js";
import { Runner } from "../../../lab/support/runner.ts";
import { git } from "../../../support/dated-git.ts";
import { eventOf, installedCommand, runWorkflow, startGitHub } from "../../../support/github.ts";

describe("the steps of the workflows, for a site in a subfolder", function () {
  this.timeout(120_000);
  const folder = "my infra";
  const files = githubWorkflows(installedCommand, { folder, suffix: "", program: installedCommand });
  const workflowOf = (name: string) => parse(files[`.github/workflows/orrery-${name}.yml`]);
  const secrets = { PULUMI_CONFIG_PASSPHRASE: "correct horse" };
  const comments = [];
  let root: string;
  let github: Awaited<ReturnType<typeof startGitHub>>;

  function merge(file: string): void {
    appendFileSync(join(root, "repository", folder, file), "# edited\n");
    for (const line of ["add --all", "commit -m change"]) git(join(root, "repository"), line);
  }

  function runner(env = {}): Runner {
    const created = new Runner(join(root, "repository"), {
      PATH: process.env.PATH,
      GITHUB_API_URL: github.url,
      ...env,
    });
    created.commands[installedCommand] =
      `'${process.execPath}' '${join(projectFolder, "test/support/stub-orrery.ts")}' --folder .`;
    return created;
  }

  async function job(on: Runner, file: string, name: string, more = {}): Promise<string> {
    const workflow = workflowOf(file);
    const context = { ...eventOf(workflow, "push"), secrets, matrix: { stack: "luna" }, ...more };
    return (await on.job(workflow, name, context)).result;
  }

  function promote(on: Runner, inputs = {}): Promise<string[]> {
    const workflow = workflowOf("deploy");
    const context = { ...eventOf(workflow, "workflow_dispatch", inputs), secrets };
    return runWorkflow(workflow, context, (name, own) => on.job(workflow, name, own));
  }

  async function until(on: Runner, text: string): Promise<void> {
    while (!on.log.includes(text) && on.code === 0) await sleep(10);
    assert.equal(on.code, 0, on.log);
  }

  const callsOf = ({ home }: Runner) =>
    existsSync(join(home, "calls")) ? readFileSync(join(home, "calls"), "utf8").trimEnd().split("\n") : [];
  const snapshotsOf = ({ home }: Runner) => globSync(`.orrery/snapshots/site/clusters/${folder}/*/*`, { cwd: home });
  const isClean = ({ clone }: Runner) => !existsSync(join(clone, folder, ".orrery"));
  const errorsOf = ({ log }: Runner) => log.match(/(?<=^::error title=Orrery::).*|^error: .*/gm);

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-ci-"));
    mkdirSync(join(root, "repository", folder), { recursive: true });
    for (const file of ["Pulumi.shared.yaml", "Pulumi.luna.yaml", "Pulumi.sol.yaml"])
      copyFileSync(join(exampleFolder, file), join(root, "repository", folder, file));
    git(root, "init -b main repository");
    merge("Pulumi.yaml");
    github = await startGitHub(comments);
  });

  after(() => {
    github.stop();
    rmSync(root, { recursive: true, force: true });
  });

  it("check staging, and preview production, before they deploy it", async () => {
    const on = runner();
    const jobs = await promote(on, { clusters: "sol" });
    assert.equal(jobs.at(-1), "production sol: success", on.log);
    assert.deepEqual(callsOf(on), [
      "validate --format markdown",
      "up --only --exclusive --push -- shared",
      "up --only --exclusive --push -- luna",
      "ci health -- luna",
      "preview --push --format markdown --only -- sol (certain)",
      "ci health -- luna",
      "up --only --exclusive --push -- sol",
      "ci health -- sol",
    ]);
    assert.deepEqual(on.uploaded, [`${folder}/.orrery/snapshots/etcd.db.enc`]);
    assert.equal(snapshotsOf(on).length, 2);
    assert.deepEqual(globSync(`.orrery/snapshots/site/clusters/${folder}/shared-*`, { cwd: on.home }), []);
    assert.ok(isClean(on));
  });

  it("refuse a wrong name before they deploy anything, and keep it as text", async () => {
    const on = runner();
    assert.deepEqual(await promote(on, { clusters: "--lab%0A$(id>injected)" }), ["shared: failure"]);
    assert.deepEqual(errorsOf(on), [
      'clusters: "--lab%250A$(id>injected)" is not a production cluster; available: sol',
    ]);
    assert.deepEqual(callsOf(on), ["validate --format markdown"]);
    assert.deepEqual(globSync("**/injected", { cwd: on.clone }), []);
  });

  it("fail for an unhealthy cluster after `up`, and keep production from starting", async () => {
    const on = runner({ STUB_health: "1" });
    assert.equal(await job(on, "deploy", "staging"), "failure");
    assert.equal(await job(on, "deploy", "production", { matrix: { stack: "sol" } }), "failure");
    assert.deepEqual(callsOf(on), ["up --only --exclusive --push -- luna", "ci health -- luna", "ci health -- luna"]);
    assert.deepEqual(errorsOf(on), [
      "luna was deployed, but is not healthy; the log has the causes",
      "sol was not deployed, because staging is not healthy; repair it first",
    ]);
  });

  it("stop without a passphrase, unless Pulumi Cloud has the state", async () => {
    const on = runner();
    assert.equal(await job(on, "deploy", "staging", { secrets: {} }), "failure");
    assert.deepEqual(errorsOf(on), [
      "PULUMI_CONFIG_PASSPHRASE: set this secret, or PULUMI_ACCESS_TOKEN for Pulumi Cloud",
    ]);
    assert.deepEqual(callsOf(on), []);
    assert.equal(await job(on, "nightly", "drill", { secrets: { PULUMI_ACCESS_TOKEN: "token" } }), "success");
  });

  it("deploy the commit of the run after a merge, unless that has changed the settings of the stack", async () => {
    for (const [file, result] of [
      ["sol", "success"],
      ["luna", "failure"],
      ["shared", "failure"],
    ]) {
      const on = runner();
      const sha = git(join(root, "repository"), "rev-parse HEAD");
      merge(`Pulumi.${file}.yaml`);
      assert.equal(await job(on, "deploy", "staging"), result, on.log);
      assert.equal(git(on.clone, "rev-parse HEAD"), sha);
      if (result === "success") continue;
      assert.match(on.log, /^::error .*the settings of luna have changed since; start a new run\n$/);
      assert.deepEqual(callsOf(on), []);
    }
  });

  it("wait for a cancelled `up`, and then save its snapshot and delete the credentials", async () => {
    const on = runner({ STUB_up: "never" });
    const running = job(on, "deploy", "staging");
    await until(on, "result of up");
    on.cancel();
    assert.equal(await running, "cancelled");
    assert.match(on.log, /finished the current operations/);
    assert.deepEqual([callsOf(on).length, on.uploaded.length, snapshotsOf(on).length, isClean(on)], [1, 1, 1, true]);
  });

  it("keep the snapshot of a killed job through a later job whose installation fails", async () => {
    const on = runner({ STUB_up: "never" });
    const running = job(on, "deploy", "staging");
    await until(on, "result of up");
    on.kill();
    await running;
    assert.equal(isClean(on), false);
    on.commands["npm ci"] = "false";
    assert.equal(await job(on, "nightly", "drift"), "failure");
    assert.deepEqual([snapshotsOf(on).length, isClean(on)], [1, true]);
  });

  it("show drift in the summary, and fail for it", async () => {
    const on = runner({ STUB_drift: "3" });
    await job(on, "nightly", "drift");
    assert.deepEqual([on.code, on.read("summary")], [3, "## result of drift\n"]);
    assert.deepEqual(callsOf(on), ["drift --strict --allow-undeployed --format markdown"]);
  });

  it("keep one comment among many, whatever fails", async () => {
    const marker = "<!-- orrery-preview -->";
    for (let id = 1; id <= 100; id++) comments.push({ id, user: id > 1 ? { login: "kim" } : null, body: marker });
    const rows = [
      [{ STUB_preview: "1" }, {}, 1, "## result of preview"],
      [{ STUB_validate: "2" }, {}, 2, "## result of validate"],
      [{}, { secrets: {} }, 1, "## Orrery: ❌ the preview did not run; see the log of the check"],
      [{}, {}, 0, "## result of preview"],
    ];
    for (const [env, context, code, text] of rows) {
      const on = runner(env);
      await job(on, "review", "preview", context);
      assert.deepEqual([on.code, comments.length], [code, 101], on.log);
      assert.equal(comments[100].body, `${marker}\n${text}\n\nCommit: 5d1c09be\n`);
    }
  });

  it("fail if GitHub refuses the comment, and post none after a cancellation", async () => {
    const before = structuredClone(comments);
    const refused = runner();
    assert.equal(
      await job(refused, "review", "preview", {
        github: { ...eventOf(workflowOf("review"), "pull_request").github, token: "old" },
      }),
      "failure",
    );
    assert.match(errorsOf(refused).join(), /^cannot post the preview as a comment: GET \S+ HTTP 401: /);
    const on = runner({ STUB_preview: "never", STUB_validate: "never" });
    const running = job(on, "review", "preview");
    await until(on, "result of validate");
    on.cancel();
    await running;
    assert.deepEqual([comments, callsOf(on).length], [before, 1]);
  });

  it("preview a fork in the lab, without secrets", async () => {
    const on = runner();
    assert.equal(await job(on, "review", "lab", { secrets: {} }), "success", on.log);
    assert.deepEqual(callsOf(on), ["validate --lab --format markdown", "preview --lab --format markdown"]);
  });
});
