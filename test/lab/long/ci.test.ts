import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { githubWorkflows } from "../../../cli/init/workflows.ts";
import { readStackFiles } from "../../../config/load.ts";
import { type Lab, openLab, siteOf } from "../../../lab/lab.ts";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { projectFolder } from "../../../setup/places.js";
import { testTool } from "../../../tools/test-tools.js";
import { startS3 } from "../../support/s3.ts";
import { orreryCommand, Runner } from "../support/runner.ts";
import { TestSite } from "../support/site.ts";

describe("the workflows for GitHub", function () {
  this.timeout(900_000);
  const cwd = process.cwd();
  const comments = [{ id: 1, user: { login: "kim" }, body: "<!-- orrery-preview --> is not mine" }];
  const github = {
    paginate: async () => comments,
    rest: {
      issues: {
        createComment: ({ body }) => comments.push({ id: 2, user: { login: "github-actions[bot]" }, body }),
        updateComment: ({ comment_id, body }) =>
          Object.assign(
            comments.find(({ id }) => id === comment_id),
            { body },
          ),
      },
    },
  };
  let root: string;
  let site: TestSite;
  let lab: Lab;
  let s3: Awaited<ReturnType<typeof startS3>>;

  function commit(change: (config: Record<string, unknown>) => void): void {
    site.edit("luna", change);
    for (const line of ["init --quiet", "add --all", "commit --quiet --message change"]) {
      execFileSync("git", ["-c", "user.name=Test", "-c", "user.email=test@example.net", ...line.split(" ")], {
        cwd: site.folder,
      });
    }
  }

  const runner = (more = {}, env = {}) =>
    new Runner(
      site.folder,
      { ...lab.env, ...env },
      {
        "vars.PULUMI_BACKEND_URL": `s3://state?endpoint=${s3.endpoint}&use_path_style=true&region=us-east-1`,
        "vars.PROXMOX_VE_ENDPOINT": lab.env.PROXMOX_VE_ENDPOINT,
        "secrets.PROXMOX_VE_API_TOKEN": lab.env.PROXMOX_VE_API_TOKEN,
        "secrets.PULUMI_CONFIG_PASSPHRASE": "correct horse",
        "secrets.AWS_ACCESS_KEY_ID": "test",
        "secrets.AWS_SECRET_ACCESS_KEY": "test",
        ...more,
      },
    );

  async function job(workflow: string, name: string, expected = 0, stack = "luna"): Promise<Runner> {
    const fresh = runner();
    assert.equal(await fresh.job(workflow, name, stack, github), expected, fresh.log);
    return fresh;
  }

  const vms = () =>
    Object.values(lab.world.state.parts.proxmox?.vms ?? {})
      .map(({ config }) => config.name)
      .sort();

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "orrery-ci-"));
    site = new TestSite();
    renameSync(site.folder, join(root, "site"));
    Object.assign(site, { folder: join(root, "site") });
    commit((config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }),
    );
    lab = await openLab({ folder: join(root, "lab"), site: siteOf(readStackFiles(site.folder)) });
    s3 = await startS3(join(root, "s3"), "state");
  });

  after(async () => {
    process.chdir(cwd);
    s3?.stop();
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
    const args = ["-shellcheck", testTool("shellcheck"), ...paths];
    const { status, stdout, stderr } = spawnSync(testTool("actionlint"), args, { cwd: root, encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  });

  it("stop without a passphrase", async () => {
    const fresh = runner({ "secrets.PULUMI_CONFIG_PASSPHRASE": "" });
    assert.notEqual(await fresh.job("deploy", "shared"), 0);
    assert.match(fresh.log, /PULUMI_CONFIG_PASSPHRASE: set this secret/);
  });

  it("refuse to deploy a commit whose stack file has changed since", async () => {
    const old = ["staging", "production"].map((name) => ({ name, run: runner() }));
    commit((config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 600 } }));
    for (const { name, run } of old) {
      assert.equal(await run.job("deploy", name, "luna"), 1);
      assert.match(run.log, /^::error::This run is for \w{40}, but the branch is at \w{40}\..*\n$/);
    }
  });

  it("name the missing region of a bucket", async () => {
    const fresh = runner(
      { "vars.PULUMI_BACKEND_URL": "s3://state?use_path_style=true" },
      { AWS_ENDPOINT_URL: s3.endpoint },
    );
    assert.equal(await fresh.job("deploy", "shared"), 1);
    assert.match(fresh.log, /next: +add the region to the URL of the backend/);
  });

  it("review a new site, and deploy it from two fresh clones in turn", async () => {
    await job("review", "preview");
    assert.match(comments[1].body, /### luna \(new cluster\)[\s\S]*lunawk01: worker on pve/);
    const shared = await job("deploy", "shared");
    assert.equal(shared.read("output"), 'stages={"staging":["luna"],"production":[]}\n');
    const staging = await job("deploy", "staging");
    assert.deepEqual(vms(), ["lunacp01", "lunawk01"]);
    assert.deepEqual(readdirSync(join(staging.clone, ".orrery")), []);
  });

  it("find no drift on another runner, until a node is changed by hand", async () => {
    const nightly = await job("nightly", "drift");
    assert.match(nightly.read("summary"), /^## Orrery: no drift/);
    assert.deepEqual(readdirSync(join(nightly.clone, ".orrery")), []);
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
    const cancelled = first.job("deploy", "staging", "luna").finally(() => {
      hasEnded = true;
    });
    while (vms().length < 3 && !hasEnded) await sleep(2);
    assert.equal(hasEnded, false, first.log);
    const group = -first.process.pid;
    process.kill(group, "SIGSTOP");
    try {
      assert.match((await job("deploy", "staging", 1)).log, /stack "luna" is locked by process \d+/);
    } finally {
      process.kill(group, "SIGKILL");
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

    const { log } = await job("deploy", "production");
    assert.deepEqual(vms(), ["lunacp01", "lunawk01", "lunawk02", "lunawk03"]);
    assert.equal(log.match(/│ ready /g)?.length, 4, log);
    assert.deepEqual(await s3.keys(".pulumi/locks"), []);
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
