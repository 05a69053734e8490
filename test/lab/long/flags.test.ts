/** Pulumi's own flags, with one resource of each kind. test/unit/program/guards/flags has the tables of the decisions. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { withPulumi } from "../support/automation.ts";
import { setTalos } from "../support/common-sites.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { TestSite } from "../support/site.ts";

function siteWith(settings = {}) {
  const site = new TestSite();
  const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } };
  site.edit("luna", (config) => Object.assign(config, nodes, { addons: { "cert-manager": true } }, settings));
  setTalos(site, "v1.14.0");
  const stored = (stack = "luna") =>
    JSON.parse(site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${stack}.json`)).checkpoint.latest?.resources ?? [];
  const changesSince = (mark) =>
    site
      .recordsSince(mark)
      .filter(({ kind }) => !/\.(read|get|list|invoke)$/.test(kind))
      .map(({ kind, subject }) => `${kind} ${subject}`);
  const cli = (line, options) =>
    pulumiCli(site, `${line}${line.includes(" -s ") ? "" : " -s luna"}`.split(" "), options);
  /** Runs an inline program of the Automation API, whose `up` and `destroy` pass `--skip-preview`. */
  const script = async (verb, flags, stack = "luna", faults = []) =>
    (
      await withPulumi(site, stack, (each, options) => each[verb]({ ...options, runProgram: true, ...flags }), faults)
    ).join("\n");
  return {
    site,
    stored,
    changesSince,
    cli,
    script,
    edit: (more) => site.edit("luna", (config) => Object.assign(config, more)),
    outputs: (stack) => stored(stack)[0].outputs,
    /** @param run returns the output of a failed run */
    async assertRefused(run, refusal) {
      const [mark, urns] = [site.mark(), stored().map(({ urn }) => urn)];
      const output = await run();
      assert.equal(output.match(new RegExp(refusal, "g"))?.length, 1, output);
      assert.doesNotMatch(output, /\.(ts|c?js):\d+/);
      assert.deepEqual(changesSince(mark), []);
      const kept = new Set(stored().map(({ urn }) => urn));
      assert.deepEqual(
        urns.filter((urn) => !kept.has(urn)),
        [],
      );
    },
    async failing(line, options) {
      const { code, output, diagnostics } = await cli(line, options);
      assert.notEqual(code, 0, output);
      return diagnostics;
    },
  };
}

describe("Pulumi's flags on a deployed cluster", function () {
  this.timeout(600_000);
  const { site, stored, changesSince, cli, script, edit, outputs, assertRefused, failing } = siteWith();
  const files = ["luna", "shared"].map((stack) => [`Pulumi.${stack}.yaml`, site.read(`Pulumi.${stack}.yaml`)]);
  const label = (value) => ({ machine: { patches: [{ machine: { nodeLabels: { flags: value } } }] } });
  const newAddon = { addons: { "cert-manager": true, "kubelet-csr-approver": true } };

  before(() => site.deploy("luna"));
  afterEach(() => {
    for (const [name, text] of files) writeFileSync(join(site.folder, name), text);
  });
  after(() => site.remove());

  // The new add-on depends on none of these, so the engine would install it while it reaches the refused step.
  for (const [pattern, refusal] of [
    ["**::luna-secrets", /the secrets of cluster luna cannot be replaced/],
    ["**VmLegacy::lunawk01", /lunawk01 cannot be replaced in place/],
    ["**:ConfigurationApply::*", /the configuration of lunacp01 cannot be replaced/],
    ["**::whole-stack", /the deletion guard cannot be replaced/],
    ["**::luna-namespace-cert-manager", /cannot replace the Namespace cert-manager/],
  ]) {
    it(`refuse --replace ${pattern} before the first change`, async () => {
      edit({ ...newAddon, ...label("replaced") });
      await assertRefused(() => script("up", { replace: [pattern], continueOnError: true }), refusal);
    });
  }

  it("refuse to replace a configuration without the command line too", async () => {
    edit(label("replaced"));
    const line = "up --yes --skip-preview --replace **:ConfigurationApply::lunacp01 --exclude **::lunawk01";
    await assertRefused(() => failing(line, { isHidden: true }), /the configuration of lunacp01 cannot be replaced/);
  });

  it("fail the preview inside `up` for a refused step of a selection", async () => {
    edit(newAddon);
    const mark = site.mark();
    const { code, output } = await cli("up --yes --replace **::luna-namespace-cert-manager");
    assert.notEqual(code, 0);
    assert.match(output, /cannot replace the Namespace cert-manager/);
    assert.doesNotMatch(output, /^Updating/m);
    assert.deepEqual(changesSince(mark), []);
  });

  for (const [title, flags] of [
    ["--target", { target: ["**::luna-cert-manager"], targetDependents: true }],
    ["--exclude", { exclude: ["**::luna-secrets"], continueOnError: true }],
  ]) {
    it(`refuse a destroy with ${title}`, () =>
      assertRefused(() => script("destroy", flags), /nothing was deleted: a cluster can only be destroyed as a whole/));
  }

  it("leave a destroy with --target to the deletion guard without the command line", async () => {
    const line = "destroy --yes --skip-preview --run-program --target **VmLegacy::lunawk01 --target-dependents";
    assert.match(await failing(line, { isHidden: true }), /a cluster can only be destroyed as a whole/);
    assert.equal(Object.keys(site.world().parts.proxmox.vms).length, 2);
  });

  it("refuse a destroy of `shared` that is in use", () =>
    assertRefused(() => script("destroy", { continueOnError: true }, "shared"), /\bluna\b/));

  for (const [title, flags] of [
    ["--target", { target: ["**:ConfigurationApply::lunacp01"] }],
    ["--exclude", { exclude: ["**::lunawk01", "**::luna-*kubelet-csr-approver*"] }],
  ]) {
    it(`only change what ${title} selects, and keep the outputs`, async () => {
      edit({ ...newAddon, ...label(title.slice(2)), owner: "somebody else" });
      const [mark, { addons, owner }] = [site.mark(), outputs()];
      assert.equal(await script("up", flags), "");
      const changes = changesSince(mark);
      assert.ok(changes.includes("node.configure lunacp01"), changes.join("\n"));
      assert.doesNotMatch(changes.join("\n"), /lunawk01|csr-approver/);
      assert.deepEqual([outputs().addons, outputs().owner], [addons, owner]);
    });
  }

  it("refuse to exclude a new node without the resources that depend on it", async () => {
    edit({ workers: { wk: { count: 2 } }, owner: "a new team" });
    const refusal = /leaves out new nodes that other resources depend on \(lunawk02\); add --exclude-dependents/;
    await assertRefused(() => script("up", { exclude: ["**VmLegacy::lunawk02"], continueOnError: true }), refusal);
    assert.equal(await script("up", { exclude: ["**::lunawk02"], excludeDependents: true }), "");
    assert.equal(Object.keys(site.world().parts.proxmox.vms).length, 2);
  });

  it("stop before any other resource that depends on an excluded creation, or in the preview", async () => {
    edit({ addons: { "cert-manager": true, reloader: true } });
    const exclude = "**::luna-namespace-reloader";
    const refusal = /Release luna-reloader depends on Namespace luna-namespace-reloader, which is new and excluded/g;
    await assertRefused(() => failing(`up --yes --exclude ${exclude}`), refusal);
    assert.equal((await script("up", { exclude: [exclude] })).match(refusal)?.length, 1);
    assert.ok(!stored().some(({ urn }) => urn.includes("reloader")));
  });

  it("keep the outputs in a refresh that runs the program", async () => {
    edit(newAddon);
    const { addons } = outputs();
    assert.equal(await script("refresh"), "");
    assert.deepEqual(outputs().addons, addons);
  });

  it("update the outputs if they leave out none of Orrery's resources", async () => {
    edit({ owner: "the shop" });
    assert.equal(await script("up", { exclude: ["**::a-resource-of-the-user"] }), "");
    assert.equal(outputs().owner, "the shop");
  });

  it("publish no release whose image they leave out, and reboot no excluded node", async () => {
    setTalos(site, "v1.14.1");
    assert.equal(await script("up", { exclude: ["**$proxmoxve:download/file:File::*"] }, "shared"), "");
    assert.equal(outputs("shared").releases.stable.talos, "v1.14.0");
    await site.succeed("up shared");
    assert.equal(outputs("shared").releases.stable.talos, "v1.14.1");

    edit(newAddon);
    const refusal = /cannot be upgraded in part, but --target or --exclude leaves out/;
    await assertRefused(() => failing("up --skip-preview --yes --exclude **::lunawk01"), refusal);
    const env = (lab) => ({ ...lab, PULUMI_OPTION_EXCLUDE: "**::lunawk01" });
    await assertRefused(
      () => failing("--exclude **::a-resource-of-the-user up --skip-preview --yes", { env }),
      refusal,
    );
    await assertRefused(() => script("up", { exclude: ["**VmLegacy::lunawk01"] }), refusal);
    await assertRefused(() => script("up", { target: ["**::luna-upgrade", "**::luna-*csr-approver*"] }), refusal);
  });

  it("deploy a targeted add-on while the upgrade waits", async () => {
    setTalos(site, "v1.14.1");
    // The cluster then needs its own schematic, which the run skips.
    const nodes = { excludedExtensions: ["siderolabs/qemu-guest-agent"] };
    edit({ nodes, addons: { "cert-manager": true, reloader: true } });
    const mark = site.mark();
    const { code, output } = await cli("up --yes --target **::luna-*reloader*");
    assert.equal(code, 0, output);
    assert.deepEqual(
      changesSince(mark).filter((change) => /^(helm|node|vm)\./.test(change)),
      ["helm.install reloader/reloader"],
    );
    assert.equal(outputs().release.talos, "v1.14.0");
  });

  it("destroy everything, after a preview", async () => {
    const { code, output } = await cli("destroy --yes --run-program");
    assert.equal(code, 0, output);
    assert.deepEqual([stored(), site.world().parts.proxmox.vms], [[], {}]);
  });
});

describe("Pulumi's flags on a cluster whose first `up` has not succeeded", function () {
  this.timeout(600_000);
  const { site, stored, script, assertRefused } = siteWith({ workers: {} });

  before(() => site.deploy("shared"));
  after(() => site.remove());

  it("create no part of it", async () => {
    await script("preview");
    const refusal = /cluster luna cannot be created in part/;
    await assertRefused(() => script("up", { exclude: ["**::lunacp01"] }), refusal);
    const faults = [{ provider: "proxmoxve", operation: "create", subject: "lunacp01", kind: "error" }];
    assert.match(await script("up", {}, "luna", faults), /injected fault/);
    await assertRefused(() => script("up", { target: ["**::lunacp01"] }), refusal);
  });

  it("destroy no part of it", async () => {
    const faults = [{ provider: "kubernetes", operation: "create", subject: "luna-cert-manager", kind: "error" }];
    assert.match(await script("up", {}, "luna", faults), /injected fault/);
    assert.ok(!stored().some(({ type }) => type === "orrery:index:DeletionGuard"));
    for (const flags of [
      { target: ["**VmLegacy::lunacp01"], targetDependents: true },
      { target: ["**"] },
      { excludeProtected: true },
    ])
      await assertRefused(() => script("destroy", flags), /a cluster can only be destroyed as a whole/);
  });

  it("destroy all of it", async () => {
    assert.equal(await script("destroy"), "");
    assert.deepEqual(site.world().parts.proxmox.vms, {});
  });

  it("refuse a destroy of `shared` that targets the stack itself, and leave a whole one possible", async () => {
    await assertRefused(() => script("destroy", { target: ["**"] }, "shared"), /--target includes the stack itself/);
    assert.equal(await script("destroy", {}, "shared"), "");
  });
});
