import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, globSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { githubWorkflows } from "../../../src/cli/init/workflows.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { eventOf, runWorkflow, startGitHub, workflowOf } from "../../support/github.ts";
import { startS3 } from "../../support/s3.ts";
import { orreryCommand, Runner } from "../support/runner.ts";
import { TestSite } from "../support/site.ts";

describe("the workflows for GitHub", function () {
  this.timeout(900_000);
  const cwd = process.cwd();
  const comments = [{ id: 1, user: { login: "kim" }, body: "<!-- orrery-preview --> is not mine" }];
  let github: Awaited<ReturnType<typeof startGitHub>>;
  let root: string;
  let site: TestSite;
  let lab: Lab;
  /** A runner with a checkout and the variables of a job. */
  let admin: Runner;
  let s3: Awaited<ReturnType<typeof startS3>>;

  function commit(change: (config: Record<string, unknown>) => void, stack = "luna"): void {
    site.edit(stack, change);
    for (const line of ["init --quiet", "add --all", "commit --quiet --message change"]) {
      execFileSync("git", ["-c", "user.name=Test", "-c", "user.email=test@example.net", ...line.split(" ")], {
        cwd: site.folder,
      });
    }
  }

  const runner = (env = {}) => new Runner(site.folder, { ...lab.env, GITHUB_API_URL: github.url, ...env });

  const settings = () => ({
    vars: {
      PULUMI_BACKEND_URL: `s3://state?endpoint=${s3.endpoint}&use_path_style=true&region=us-east-1`,
      PROXMOX_VE_ENDPOINT: lab.env.PROXMOX_VE_ENDPOINT,
    },
    secrets: {
      PROXMOX_VE_API_TOKEN: lab.env.PROXMOX_VE_API_TOKEN,
      PULUMI_CONFIG_PASSPHRASE: "correct horse",
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: "test",
    },
  });

  /** Runs one job on a new runner, and checks its exit code. */
  async function job(file: string, name: string, expected = 0, { on = runner(), stack = "luna", version, vars } = {}) {
    const workflow = workflowOf(file, version);
    const context = { ...eventOf(workflow, "push"), ...settings(), matrix: { stack } };
    Object.assign(context.vars, vars);
    await on.job(workflow, name, context);
    assert.equal(on.code, expected, on.log);
    return on;
  }

  /** Runs the whole deployment, with a new runner for each job. */
  async function deploy(event: string, expected: string[], { inputs, version } = {}): Promise<Record<string, Runner>> {
    const workflow = workflowOf("deploy", version);
    const runners = {};
    const jobs = await runWorkflow(
      workflow,
      { ...eventOf(workflow, event, inputs), ...settings() },
      (name, context) => {
        runners[name] = runner();
        return runners[name].job(workflow, name, context);
      },
    );
    assert.deepEqual(
      jobs,
      expected,
      Object.values(runners)
        .map(({ log }) => log)
        .join("\n"),
    );
    return runners;
  }

  const vms = (cluster = "luna") =>
    Object.values(lab.world.state.parts.proxmox?.vms ?? {})
      .map(({ config }) => config.name)
      .filter((name) => name.startsWith(cluster))
      .sort();

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-ci-"));
    site = new TestSite();
    renameSync(site.folder, join(root, "site"));
    Object.assign(site, { folder: join(root, "site") });
    commit((config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: { coredns: true } }),
    );
    lab = await openLab({ folder: join(root, "lab"), site: siteOf(readStackFiles(site.folder)) });
    s3 = await startS3(join(root, "s3"), "state");
    github = await startGitHub(comments);
  });

  after(async () => {
    process.chdir(cwd);
    s3?.stop();
    github?.stop();
    await lab?.close();
    rmSync(root, { recursive: true, force: true, maxRetries: 3 });
  });

  it("pass actionlint and shellcheck", () => {
    const program = "node_modules/.bin/orrery";
    const files = {
      ...githubWorkflows(program),
      ...githubWorkflows(program, { folder: "my sites/b", suffix: "-b", program }),
    };
    for (const [name, text] of Object.entries(files)) writeAtomically(join(root, name), text);
    const paths = [...Object.keys(files), ...globSync(join(projectFolder, ".github/workflows/*.yml"))];
    // actionlint 1.7.12 is older than this key: docs.github.com, "Control the concurrency of workflows and jobs".
    const ignore = ["-ignore", 'unexpected key "queue" for "concurrency" section'];
    const args = ["-shellcheck", testTool("shellcheck"), ...ignore, ...paths];
    const { status, stdout, stderr } = spawnSync(testTool("actionlint"), args, { cwd: root, encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  });

  it("name the missing region of a bucket", async () => {
    const on = runner({ AWS_ENDPOINT_URL: s3.endpoint });
    await job("deploy", "shared", 1, { on, vars: { PULUMI_BACKEND_URL: "s3://state?use_path_style=true" } });
    assert.match(on.log, /next: +add the region to the URL of the backend/);
  });

  it("review a new site, and deploy it from two fresh clones in turn", async () => {
    await job("review", "preview");
    assert.match(comments[1].body, /### luna \(new cluster\)[\s\S]*lunawk01: worker on pve/);
    const { staging } = await deploy("push", ["shared: success", "staging luna: success"]);
    assert.deepEqual(vms(), ["lunacp01", "lunawk01"]);
    assert.match(staging.log, /healthy, 2 of 2 nodes ready/);
    assert.equal(existsSync(join(staging.clone, ".orrery")), false);
    admin = staging;
  });

  it("never start production after an unhealthy staging, and deploy its repair", async () => {
    writeAtomically(join(site.folder, "Pulumi.sol.yaml"), readFileSync(join(site.folder, "Pulumi.luna.yaml"), "utf8"));
    const production = { id: 101, purpose: "production", workers: {} };
    commit((config) => Object.assign(config, production), "sol");
    commit((config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 30 } }));
    const kubectl = (words: string) => admin.run(`${orreryCommand} exec --stack luna kubectl -n kube-system ${words}`);
    assert.equal(await kubectl("delete deployment coredns"), 0, admin.log);

    const { staging } = await deploy("workflow_dispatch", ["shared: success", "staging luna: failure"]);
    assert.match(staging.log, /not healthy within 30s: luna: .*coredns[\s\S]*::luna was deployed, but is not healthy/);
    // An approval can come long after the staging job.
    const approved = await job("deploy", "production", 1, { stack: "sol" });
    assert.match(approved.log, /::sol was not deployed, because staging is not healthy/);
    assert.equal(vms("sol").length, 0);

    commit((config) => Object.assign(config, { rollout: {}, addons: { coredns: { values: { replicaCount: 3 } } } }));
    const all = ["shared: success", "staging luna: success", "preview: success", "production sol: success"];
    const { preview } = await deploy("workflow_dispatch", all, { inputs: { clusters: "sol" } });
    assert.match(preview.read("summary"), /^## Orrery: sol will change[\s\S]*solcp01: control/);
    assert.deepEqual(vms("sol"), ["solcp01"]);
    admin = preview;
  });

  it("deploy no release that a colleague has published since the preview", async () => {
    const publish = async (edit: string) =>
      assert.equal(await admin.run(`${edit} Pulumi.shared.yaml && ${orreryCommand} up shared`), 0, admin.log);
    await publish("sed -i '0,/kubernetes: .*/s//kubernetes: 1.36.8/'");
    const { log } = await job("deploy", "production", 1, { stack: "sol" });
    assert.match(log, /another version of release "stable" than the commit of this run/);
    await publish("git checkout");
  });

  for (const version of ["1.8", "2.0"]) {
    it(`of ${version} still review, deploy and check for drift`, async () => {
      commit((config) => Object.assign(config.workers.wk, { labels: { team: `v${version}` } }));
      await job("review", "preview", 0, { version });
      assert.match(comments[1].body, /## Orrery: luna will change/);
      // Since 2.0, a job previews production before its approval.
      const preview = version === "1.8" ? [] : ["preview: success"];
      const all = ["shared: success", "staging luna: success", ...preview, "production sol: success"];
      const { staging } = await deploy("workflow_dispatch", all, { version });
      assert.match(staging.log, /\d+ updated/);
      assert.match((await job("nightly", "drift", 0, { version })).read("summary"), /^## Orrery: no drift/);
    });
  }

  it("post the comment for a refused change, as those of 1.8 do", async () => {
    const before = site.read("Pulumi.luna.yaml");
    commit((config) => Object.assign(config, { id: 109 }));
    try {
      for (const version of ["current", "1.8"]) {
        comments[1].body = "<!-- orrery-preview --> outdated";
        await job("review", "preview", 1, { version });
        assert.match(comments[1].body, /## Orrery: ❌ luna cannot be deployed/);
      }
    } finally {
      writeAtomically(join(site.folder, "Pulumi.luna.yaml"), before);
      commit(() => {});
    }
  });

  it("find no drift on another runner, until a node is changed by hand", async () => {
    const nightly = await job("nightly", "drift");
    assert.match(nightly.read("summary"), /^## Orrery: no drift/);
    assert.equal(existsSync(join(nightly.clone, ".orrery")), false);
    assert.equal(await nightly.run(`${orreryCommand} status luna`), 0, nightly.log);
    const talosctl = "talosctl --talosconfig .orrery/luna/talosconfig -n fd00:102::21 -e fd00:102::21";
    assert.equal(await nightly.run(`${talosctl} get machineconfig v1alpha1 -o json > running.json`), 0, nightly.log);
    const { spec } = JSON.parse(readFileSync(join(nightly.clone, "running.json"), "utf8"));
    writeAtomically(
      join(nightly.clone, "edited.yaml"),
      spec.replace(/^machine:\n( +)/m, "$&env: { by_hand: hidden-value }\n$1"),
    );
    assert.equal(await nightly.run(`${talosctl} apply-config --mode auto --file edited.yaml`), 0, nightly.log);

    const summary = (await job("nightly", "drift", 3)).read("summary");
    assert.match(
      summary,
      /### Drift\n\n- luna: lunawk01: the machine configuration was changed by hand: machine\.env; keep a manual edit .*\n\n/,
    );
    assert.doesNotMatch(summary, /hidden-value/);
  });

  it("respect a lock, and finish the run of a cancelled runner", async () => {
    commit((config) => Object.assign(config, { workers: { wk: { count: 3 } } }));
    const first = runner();
    let hasEnded = false;
    const cancelled = job("deploy", "staging", 137, { on: first }).finally(() => {
      hasEnded = true;
    });
    while (vms().length < 3 && !hasEnded) await sleep(2);
    assert.equal(hasEnded, false, first.log);
    const group = -first.process.pid;
    process.kill(group, "SIGSTOP");
    try {
      assert.match((await job("deploy", "staging", 1)).log, /stack "luna" is locked by process \d+/);
    } finally {
      first.kill();
      await cancelled;
    }

    // All runners of this test have one host name.
    const [key] = await s3.keys(".pulumi/locks");
    const lock = await (await s3.call(`/${key}`)).json();
    const lockAs = (hostname: string) =>
      s3.call(`/${key}`, { method: "PUT", body: JSON.stringify({ ...lock, hostname }) });
    assert.equal(await first.run("pulumi stack tag set orrery:runner runner-1 --stack luna"), 0, first.log);
    await lockAs("laptop");
    assert.match((await job("deploy", "staging", 1)).log, /is locked by process \d+ of \S+ on laptop/);
    await lockAs("runner-1");
    assert.equal(await first.run(`${orreryCommand} up luna --only`), 1);
    // A promotion must get past its preview to finish the run.
    assert.equal(await first.run(`${orreryCommand} preview luna --only --push --format markdown`), 0, first.log);

    const { log } = await job("deploy", "staging");
    assert.deepEqual(vms(), ["lunacp01", "lunawk01", "lunawk02", "lunawk03"]);
    assert.match(log, /healthy, 4 of 4 nodes ready/);
    assert.deepEqual(await s3.keys(".pulumi/locks"), []);
  });

  it("save the snapshot of an upgrade on the runner and in the artifact", async () => {
    commit((config) => Object.assign(config.releases.stable, { kubernetes: "1.36.8" }), "shared");
    const { staging } = await deploy("push", ["shared: success", "staging luna: success"]);
    const kept = globSync(".orrery/snapshots/site/clusters/luna-42-*/*.enc", { cwd: staging.home });
    assert.equal(kept.length, 1, staging.log);
    assert.ok(staging.uploaded.includes(`.orrery/snapshots/${basename(kept[0])}`), staging.uploaded.join());
  });

  it("edit their one comment, and fail for a mistake, whose text stays text", async () => {
    commit((config) => Object.assign(config, { release: "$(touch injected) @all <img src=x> `" }));
    const review = await job("review", "preview", 2);
    assert.deepEqual([comments.length, comments[0].body], [2, "<!-- orrery-preview --> is not mine"]);
    assert.match(comments[1].body, /1 problem in the configuration[\s\S]* `@all` `<img` /);
    assert.equal(existsSync(join(review.clone, "injected")), false);
    assert.match((await job("review", "lab", 2)).read("summary"), /1 problem in the configuration/);
  });
});
