/** Runs a user's scripts for the Automation API, in a new site. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { sectionOf } from "../../support/page-commands.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";
import { TestSite } from "../support/site.ts";

/** Prints the value of an expression, after a mark. */
const probe = `import { automation } from "@pulumi/pulumi";
import { preview, status } from "orrery/automation";
const open = (stackName, options) =>
  automation.LocalWorkspace.createOrSelectStack({ stackName, workDir: "." }, options);
const failure = (work) => work.then(() => "no error", ({ message }) => message);
console.log("result:", JSON.stringify(await EXPRESSION));`;

describe("a script for the Automation API", function () {
  this.timeout(900_000);
  let site: TestSite;
  const type = (line) => typeCommands(site.folder, [line]);
  const deploy = () => type("npx orrery exec --lab node deploy.ts luna --yes");
  const stackFiles = () => ["shared", "luna"].map((name) => site.read(`Pulumi.${name}.yaml`));
  const setWorkers = (count) => site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count } } }));
  const kindsOf = ({ effects }, name) => effects.flatMap(({ kind, node }) => (node === name ? kind : []));

  async function evaluate(expression, exec = "exec --lab") {
    writeFileSync(join(site.folder, "probe.ts"), probe.replace("EXPRESSION", expression));
    return JSON.parse(/^result: (.*)/m.exec(await type(`npx orrery ${exec} node probe.ts`))[1]);
  }

  before(async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-script-"));
    linkOrrery(folder);
    symlinkSync(join(projectFolder, "node_modules/@pulumi"), join(folder, "node_modules/@pulumi"));
    await typeCommands(folder, ["npx orrery init --yes --endpoint none"]);
    const project = readFileSync(join(folder, "Pulumi.yaml"));
    site = new TestSite(["shared", "luna"], "fleet", folder);
    writeFileSync(join(folder, "Pulumi.yaml"), project);
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, addons: {} }));
    setWorkers(1);
    const [, script] = /```ts\n(.+?)```/s.exec(sectionOf("docs/pulumi.md#use-the-automation-api"));
    writeFileSync(join(folder, "deploy.ts"), script);
  });
  after(() => site.remove());

  it("from the manual creates both stacks in the lab, and leaves the stack files alone", async () => {
    const before = stackFiles();
    assert.match(await deploy(), /Updating \(shared\).*Updating \(luna\).*luna: healthy, 2 of 2 nodes ready\n$/s);
    assert.deepEqual(stackFiles(), before);
  });

  it("from the manual skips stacks without changes", async () => {
    assert.doesNotMatch(await deploy(), /Updating/);
  });

  it("gets the plan for a release that is only edited", async () => {
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { kubernetes: "1.36.8" }));
    const { result, comparison, effects } = await evaluate('preview(await open("luna"))');
    assert.equal(result, "planned");
    assert.deepEqual(
      [comparison.before.release.kubernetes, comparison.after.release.kubernetes],
      ["1.35.12", "1.36.8"],
    );
    assert.ok(effects.some(({ kind }) => kind === "irreversible"));
  });

  it("from the manual delivers a new version of Kubernetes", async () => {
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { kubernetes: "1.36.8" }));
    await deploy();
    const { ok, summary } = await evaluate('status(await open("luna"))');
    assert.equal(ok, true);
    assert.deepEqual(
      summary.nodes.map(({ versions }) => versions.kubernetes.replace("v", "")),
      ["1.36.8", "1.36.8"],
    );
  });

  it("gets the data loss, reboots and versions of a preview", async () => {
    const original = site.read("Pulumi.luna.yaml");
    setWorkers(0);
    site.edit("luna", ({ controlPlanes }) => Object.assign(controlPlanes, { memoryMiB: 12288 }));
    const plan = await evaluate('preview(await open("luna"))');
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), original);
    assert.equal(plan.result, "planned");
    assert.deepEqual(plan.refusals, []);
    assert.deepEqual(kindsOf(plan, "lunacp01"), ["drain", "reboot"]);
    assert.ok(kindsOf(plan, "lunawk01").includes("data-loss"));
    assert.equal(plan.comparison.before.release.kubernetes, "1.36.8");
    assert.deepEqual(
      plan.comparison.after.nodes.map(({ name }) => name),
      ["lunacp01"],
    );
  });

  it("gets a refusal as data, and an error for the status of an unknown stack", async () => {
    const original = site.read("Pulumi.luna.yaml");
    site.edit("luna", (config) => Object.assign(config, { id: 120 }));
    const [plan, message] = await evaluate(`open("luna").then(async (stack) =>
      [await preview(stack), await failure(status({ ...stack, name: "mars" }))])`);
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), original);
    assert.equal(plan.result, "failed");
    assert.match(plan.refusals.join(), /\bid\b.*102/s);
    assert.match(message, /^cannot read the status of mars: unknown stack "mars"/);
  });

  it("of the last release still deploys, and gets the documented fields", async () => {
    for (const name of ["deploy.ts", "report.ts"])
      copyFileSync(join(projectFolder, "test/lab/released-programs/2.0", name), join(site.folder, `old-${name}`));
    site.edit("luna", (config) => Object.assign(config, { nodes: { labels: { team: "a" } } }));
    assert.match(
      await type("npx orrery exec --lab node old-deploy.ts luna --yes"),
      /Updating \(luna\).*luna: healthy/s,
    );
    const { plan, status } = await evaluate('(await import("./old-report.ts")).default(await open("luna"))');
    assert.deepEqual([plan.result, plan.refusals, status.ok], ["unchanged", [], true]);
    assert.match(status.health, /^healthy/);
  });

  it("gets the problems of an unhealthy cluster", async () => {
    await type("npx orrery shutdown luna --lab --yes");
    const { ok, health } = await evaluate('status(await open("luna"))');
    assert.deepEqual([ok, health.state], [false, "shut down"]);
  });

  it("previews a new cluster whose add-ons need secrets", async () => {
    site.addStack("sol");
    const { result, refusals } = await evaluate('preview(await open("sol"))');
    rmSync(join(site.folder, "Pulumi.sol.yaml"));
    assert.deepEqual([result, refusals], ["planned", []]);
  });

  it("reads the backend in the stack's `envVars` outside the lab", async () => {
    const url = `file://${join(site.folder, "other-state")}`;
    mkdirSync(join(site.folder, "other-state"));
    const envVars = { PULUMI_BACKEND_URL: url, PULUMI_CONFIG_PASSPHRASE: "other" };
    const found = await evaluate(`status(await open("luna", ${JSON.stringify({ envVars })}))`, "exec --without-setup");
    assert.deepEqual([found.ok, found.result], [false, "absent"]);
  });
});
