import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { githubWorkflows, withSiteSecrets } from "../../../../src/cli/init/workflows.ts";
import { eventOf, runWorkflow, workflowOf } from "../../../support/github.ts";
import { table } from "../../../support/tables.ts";

const [deploy, nightly, review] = ["deploy", "nightly", "review"].map((name) => workflowOf(name));

/** Returns the jobs that start, without the results of those that succeed. */
async function jobsOf({ event = "workflow_dispatch", inputs, vars = {}, ref, ends = {}, cancelsAfter, ...stages }) {
  const { staging = ["luna", "terra"], production = ["sol"] } = stages;
  const context = { ...eventOf(deploy, event, inputs), vars };
  if (ref) context.github.ref = ref;
  const outputs = { staging: JSON.stringify(staging), production: JSON.stringify(production) };
  let isCancelled = false;
  const run = (name, { matrix }) => {
    isCancelled ||= name === cancelsAfter;
    return { result: ends[matrix.stack ?? name] ?? "success", outputs: name === "shared" ? outputs : {} };
  };
  const jobs = await runWorkflow(deploy, context, run, () => isCancelled);
  return jobs.join(", ").replace(/: success|staging |production /g, "");
}

const onPush = { event: "push", vars: { ORRERY_PRODUCTION: "push" } };

table("the jobs of a deployment", jobsOf, [
  ["a push stops after staging", { event: "push" }, "shared, luna, terra"],
  ["another value does not promote", { event: "push", vars: { ORRERY_PRODUCTION: "false" } }, "shared, luna, terra"],
  ["a push promotes on request", onPush, "shared, luna, terra, preview, sol"],
  ["a manual run promotes", {}, "shared, luna, terra, preview, sol"],
  ["a rollback of staging", { vars: onPush.vars, inputs: { production: false } }, "shared, luna, terra"],
  ["only a preview", { inputs: { production: false, clusters: "sol" } }, "shared, luna, terra, preview"],
  ["another branch", { ref: "refs/heads/feature" }, ""],
  ["no staging cluster", { staging: [] }, "shared, preview, sol"],
  ["no production cluster", { production: [] }, "shared, luna, terra"],
  ["shared fails", { ends: { shared: "failure" } }, "shared: failure"],
  ["shared fails without staging", { ends: { shared: "failure" }, staging: [] }, "shared: failure"],
  ["one staging cluster fails", { ends: { luna: "failure" } }, "shared, luna: failure, terra"],
  ["staging fails after a push", { ...onPush, ends: { terra: "failure" } }, "shared, luna, terra: failure"],
  ["a newer run replaces a staging job", { ends: { luna: "cancelled" } }, "shared, luna: cancelled, terra"],
  ["the preview fails", { ends: { preview: "failure" } }, "shared, luna, terra, preview: failure"],
  ["cancelled after staging", { cancelsAfter: "staging" }, "shared, luna, terra"],
  ["cancelled after the preview", { cancelsAfter: "preview" }, "shared, luna, terra, preview"],
]);

describe("the settings of the workflows", () => {
  const { preview, ...deploying } = deploy.jobs;
  const jobs = [deploy, nightly, review].flatMap((workflow) => Object.values(workflow.jobs));
  const envOf = (job) => Object.assign({}, job.env, ...job.steps.map((step) => step.env));

  it("fit in 200 lines", () => assert.ok(Object.values(githubWorkflows()).join("").match(/\n/g).length <= 200));

  it("pass on the token of each endpoint", () => {
    const shared = readFileSync(
      new URL("../../../lab/cases/standalone-hosts/Pulumi.shared.yaml", import.meta.url),
      "utf8",
    );
    for (const text of Object.values(withSiteSecrets(githubWorkflows(), shared))) {
      assert.match(
        JSON.stringify(parse(text)),
        /"PROXMOX_VE_API_TOKEN_PVE2":"\$\{\{ secrets.PROXMOX_VE_API_TOKEN_PVE2 \}\}"/,
      );
    }
    assert.deepEqual(withSiteSecrets(githubWorkflows(), "config: []"), githubWorkflows());
  });

  it("are not written without the secrets of a file that cannot be read", () => {
    assert.throws(() => withSiteSecrets(githubWorkflows(), "config: ["), /Pulumi.shared.yaml.*invalid YAML in line 1/);
  });

  it("pass on the credentials of the site's KMS", () => {
    for (const text of Object.values(withSiteSecrets(githubWorkflows(), "secretsprovider: hashivault://orrery\n"))) {
      for (const name of ["VAULT_SERVER_URL", "VAULT_SERVER_TOKEN"])
        assert.ok(JSON.stringify(parse(text)).includes(`"${name}":"\${{ secrets.${name} }}"`));
    }
    assert.deepEqual(withSiteSecrets(githubWorkflows(), "secretsprovider: passphrase\n"), githubWorkflows());
  });

  it("pass on the value for a rollback", () => {
    assert.ok(deploy.on.workflow_dispatch.inputs.roll_back_to);
    for (const job of Object.values(deploy.jobs))
      assert.match(envOf(job).ORRERY_ROLL_BACK_TO, /\{ inputs\.roll_back_to \}/);
  });

  it("let only jobs of the same stack wait for each other, and give them more than six hours", () => {
    assert.equal(deploy.concurrency, undefined);
    for (const job of Object.values(deploying)) {
      assert.deepEqual(job.concurrency, { group: `orrery-stack-${job.env.STACK}`, queue: "max" });
      assert.ok(job["timeout-minutes"] > 360);
    }
  });

  it("preview a promotion before its approval, with a token that cannot write", () => {
    assert.deepEqual([preview.environment, deploy.jobs.production.environment], ["staging", "production"]);
    assert.deepEqual(preview.permissions ?? deploy.permissions, { contents: "read" });
  });

  it("make Orrery the process of its step, and continue after a failed upload", () => {
    const steps = jobs.flatMap((job) => job.steps);
    const commands = steps.filter(({ run }) => run?.includes("bin/orrery"));
    assert.equal(commands.length, 9);
    for (const { run } of commands) assert.match(run, /^exec \S+ ci [^|>\n]+$/);
    const uploads = steps.filter(({ uses }) => uses?.includes("upload-artifact"));
    assert.deepEqual(
      uploads.map((step) => step["continue-on-error"]),
      [true, true, true],
    );
  });

  it("give the nightly jobs an environment that no job with reviewers has", () => {
    const environmentsOf = ({ jobs }) => Object.values(jobs).map(({ environment }) => environment);
    const others = [deploy, review].flatMap(environmentsOf);
    for (const name of environmentsOf(nightly)) assert.ok(name && !others.includes(name), name);
  });

  it("only give the backup key to the drill", () => {
    assert.deepEqual(
      jobs.filter((job) => envOf(job).ORRERY_BACKUP_KEY),
      [nightly.jobs.drill],
    );
  });

  it("leave no credentials on the runner", () => {
    const own = jobs.filter((job) => job !== review.jobs.lab);
    assert.equal(own.length, 7);
    for (const job of own) {
      assert.equal(job.steps[0].with["persist-credentials"], false);
      assert.deepEqual([job.steps.at(-1).run, job.steps.at(-1).if], ["rm -rf .orrery", "always()"]);
      assert.match(envOf(job).PULUMI_CREDENTIALS_PATH, /^\.orrery\//);
      assert.match(envOf(job).GITHUB_TOKEN, /^\$\{\{ github\.token \}\}$/);
    }
  });
});
