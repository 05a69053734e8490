/** The resource `<cluster>-upgrade`, with plain Pulumi. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { withPulumi } from "../support/automation.ts";
import { setTalos, siteBeforeUpgrade } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";

describe("the upgrade resource of a cluster in the lab", () => {
  const site = siteBeforeUpgrade();
  const step = "urn:pulumi:luna::orrery::orrery:index:TalosCluster$command:local:Command::luna-upgrade";
  const refusal = (skipped) =>
    new RegExp(`cannot be upgraded in part, .* leaves out ${skipped}; .*\`rollout.canaries\``);
  const pulumi = (line, options) => pulumiCli(site, [...line.split(" "), "--stack", "luna"], options);
  const exec = (line) => runInLab(site.folder, ["exec", "pulumi", ...line.split(" "), "--stack", "luna"]);
  const up = (more) => withPulumi(site, "luna", (stack, options) => stack.up({ ...options, ...more }));
  const upgraded = (mark) => site.recordsSince(mark, "node.upgrade").map(({ subject }) => subject);
  const namesOf = ({ luna }) => luna.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`);
  const worker = ({ parts }) => parts.talos.machines["vm/102021"];
  let rollBack: () => void;
  let mark: number;

  function assertUntouched(): void {
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(node|vm|etcd|kubernetes)\./.test(kind)),
      [],
    );
  }

  before(async () => {
    await site.deploy("luna");
    // `exec pulumi` then uses Orrery's own project file.
    rmSync(join(site.folder, "Pulumi.yaml"));
    const { installed, persisted, active } = worker(site.world());
    rollBack = () => site.changeWorld((world) => void Object.assign(worker(world), { installed, persisted, active }));
  });
  beforeEach(() => {
    mark = site.mark();
  });
  after(() => site.remove());

  it("shows both versions in Pulumi's diff", async () => {
    setTalos(site, "v1.14.1");
    await site.succeed("up shared");
    const { code, output } = await pulumi("preview --diff");
    assert.equal(code, 0, output);
    assert.match(output, /::luna-upgrade\][\s\S]*~ talos *: "v1\.14\.0" => "v1\.14\.1"/);
    assert.match(output, /update {2}step luna-upgrade: Talos v1\.14\.0 -> v1\.14\.1\n/);
  });

  it("refuses to exclude a node in the preview of `pulumi up`", async () => {
    const { code, output } = await pulumi("up --yes --exclude **::lunawk01");
    assert.notEqual(code, 0);
    assert.match(output, refusal("lunawk01"));
    assertUntouched();
  });

  it("fails a preview that only has the upgrade as its target", async () => {
    const errors = await withPulumi(site, "luna", (stack, options) => stack.preview({ ...options, target: [step] }));
    assert.match(errors.join("\n"), refusal("lunacp01, lunawk01"));
  });

  it("refuses a node as the target without a preview", async () => {
    assert.match((await up({ target: ["**::lunawk01"] })).join("\n"), refusal("luna-upgrade, lunacp01"));
    assertUntouched();
  });

  it("refuses to exclude a node without a preview, through `exec` and through Pulumi's variable", async () => {
    const { code, stdout } = await exec("up --yes --skip-preview --exclude **::lunawk01");
    assert.notEqual(code, 0);
    assert.match(stdout, refusal("lunawk01"));
    const { output } = await pulumi("up --yes --skip-preview", {
      env: () => ({ PULUMI_OPTION_EXCLUDE: "**::lunawk01" }),
    });
    assert.match(output, refusal("lunawk01"));
    assertUntouched();
  });

  it("lets an add-on be the target while the upgrade is pending", async () => {
    const { code, stdout } = await exec("up --yes --target **::luna-cilium");
    assert.equal(code, 0, stdout);
    assertUntouched();
  });

  it("loses nothing if it fails with --continue-on-error, and the next `up` finishes", async () => {
    const urns = async () =>
      JSON.parse((await pulumi("stack export")).output)
        .deployment.resources.map(({ urn }) => urn)
        .sort();
    const before = await urns();
    const faults = [{ provider: "talosctl", operation: "upgrade", subject: "fd00:102::21", kind: "error" }];
    const { code, output } = await pulumi("up --yes --skip-preview --continue-on-error", { faults });
    assert.notEqual(code, 0);
    assert.match(output, /luna-upgrade[\s\S]*has stopped: .*injected fault/);
    assert.deepEqual(upgraded(mark), ["lunacp01"]);
    assert.deepEqual(site.recordsSince(mark, "node.configure"), [], "no node gets its configuration");
    assert.deepEqual(await urns(), before);

    assert.deepEqual(await up(), []);
    assert.deepEqual(upgraded(mark), ["lunacp01", "lunawk01"]);
    assert.equal((await site.succeed("preview luna --only --refresh")).luna.result, "unchanged");
  });

  it("reboots no node when a deployed cluster gets it, even one that was rolled back by hand", async () => {
    assert.equal((await pulumi(`state delete ${step} --yes --target-dependents`)).code, 0);
    rollBack();
    const result = await site.succeed("up luna --only");
    assert.match(result.luna.warnings.join("\n"), /lunawk01 runs Talos v1\.14\.0 instead of v1\.14\.1/);
    assert.ok(namesOf(result).includes("create luna-upgrade"));
    assertUntouched();
  });
});

describe("an upgrade that begins with Cilium", () => {
  const site = siteBeforeUpgrade();
  const select = (versions) => site.edit("shared", ({ releases }) => Object.assign(releases.stable, versions));
  const up = (more) => withPulumi(site, "luna", (stack, options) => stack.up({ ...options, ...more }));
  after(() => site.remove());

  it("is refused without it, and runs with it", async () => {
    select({ kubernetes: "1.33.4", cilium: "1.18.4" });
    await site.deploy("luna");
    select({ kubernetes: "1.34.1", cilium: "1.19.2" });
    await site.succeed("up shared");
    const mark = site.mark();
    assert.match((await up({ exclude: ["**::luna-cilium"] })).join("\n"), /in part, .* leaves out luna-cilium;/);
    assert.deepEqual(site.recordsSince(mark, "kubernetes.upgrade"), []);
    assert.deepEqual(await up(), []);
    assert.equal(site.recordsSince(mark, "kubernetes.upgrade").length, 1);
  });
});
