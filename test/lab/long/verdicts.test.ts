import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { withPulumi } from "../support/automation.ts";
import { runInLab } from "../support/lab-command.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { silent, TestSite } from "../support/site.ts";

const openebs = { settings: { defaultClass: true } };
/** Harmless work that comes first in a run: a restart, and a new VM. */
const harmless = { controlPlanes: { count: 1, memoryMiB: 6144 }, workers: { wk: { count: 2 } } };

describe("verdicts of guards in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const file = site.read("Pulumi.x.yaml");
  const edit = (settings) => site.edit("x", (config) => Object.assign(config, settings));
  const changesSince = (mark) =>
    site
      .recordsSince(mark)
      .filter(({ kind }) => /^(vm|node|helm|etcd)\./.test(kind))
      .map(({ kind }) => kind);
  before(async () => {
    await site.deploy("x");
    await site.pass(600);
    site.changeWorld(({ parts }) => {
      const vm = parts.proxmox.vms[50021];
      vm.config.disks.push({ ...vm.config.disks[0], interface: "scsi1", size: 500 });
      vm.volumes.scsi1 = { storage: "local-zfs", sizeGiB: 500 };
    });
  });
  afterEach(() => writeFileSync(join(site.folder, "Pulumi.x.yaml"), file));
  after(() => site.remove());

  async function assertRefused(settings, ...reasons) {
    edit({ ...harmless, ...settings });
    const mark = site.mark();
    const preview = await site.run("preview x --only");
    const [up] = (await site.run("up x --only")).stacks;
    const plain = await runPulumi(site.folder, "x", "up");
    const texts = [preview.stacks[0].refusals?.join(), up.failure?.causes[0].message, plain.failure];
    for (const text of texts) for (const reason of reasons) assert.match(text ?? "", reason);
    assert.match(previewMarkdown(preview).text, /x cannot be deployed/);
    assert.deepEqual(up.refusals, preview.stacks[0].refusals);
    assert.equal(up.failure.state, "nothing was changed");
    assert.deepEqual([...plain.changes, ...changesSince(mark)], []);
  }

  it("stop `up` before its first change for a VM, a configuration and an add-on, and name all three", async () => {
    await assertRefused(
      {
        nodes: { diskGiB: 300 },
        machine: { diskEncryption: "nodeID" },
        addons: { openebs },
      },
      /xwk01.*would detach or take over scsi1/,
      /xcp01.*Talos encrypts only empty partitions/,
      /cannot delete add-on seaweedfs: 1 claim/,
    );
  });

  it("show the plan and a refused loss of data beside a smaller disk, which fails the preview", async () => {
    edit({ ...harmless, addons: { openebs }, nodes: { diskGiB: 20 } });
    const outcome = await site.run("preview x --only");
    const text = renderOutcome(outcome, site.folder);
    assert.equal(outcome.ok, false);
    assert.match(text, /^x: the change is refused \(.*create +VM xwk02/s);
    assert.deepEqual(
      outcome.stacks[0].verdicts.flatMap(({ guard = [] }) => guard),
      ["fixed-disks", "addon-deletion"],
    );
    const plain = await pulumiCli(site, ["preview", "--stack", "x"]);
    assert.notEqual(plain.code, 0);
    assert.match(plain.output, /xwk02 +create.*x-namespace-seaweedfs +delete/s);
    const [messages, summary = ""] = plain.diagnostics.split("x: the change is refused (");
    for (const each of [text, previewMarkdown(outcome).text, messages, summary]) {
      for (const reason of ["cannot shrink the disk", "cannot delete add-on seaweedfs"])
        assert.equal(each.split(reason).length, 2, each);
    }
  });

  it("fail a preview for a refused deletion, unless a script has started it, or it can be part of `pulumi up`", async () => {
    edit({ addons: { openebs } });
    assert.equal((await runInLab(site.folder, ["preview", "x", "--only"])).code, 1);
    for (const [value, isHidden, fails] of [
      ["", false, true],
      ["", true, false],
      ["certain", true, true],
    ]) {
      const env = (lab) => ({ ...lab, ORRERY_FAIL_ON_REFUSAL: value });
      const { code, diagnostics } = await pulumiCli(site, ["preview", "--stack", "x"], { env, isHidden });
      assert.match(diagnostics, /cannot delete add-on seaweedfs/);
      assert.equal(code !== 0, fails, diagnostics);
    }
    assert.deepEqual(await withPulumi(site, "x", (stack, options) => stack.preview(options)), []);
  });

  it("show a refusal of the plan beside one of a step, and only stop a destroy for a disk of the user", async () => {
    edit({ workers: { wk: { suffixes: [23] } } });
    const mark = site.mark();
    const [up] = (await site.run("up x --only")).stacks;
    assert.deepEqual(up.verdicts.map(({ guard }) => guard).sort(), ["disks", "node-removal"]);
    assert.match((await runPulumi(site.folder, "x", "up")).failure, /which was attached by hand/);
    const destroy = () => pulumiCli(site, ["destroy", "--stack", "x", "--run-program", "--preview-only"]);
    assert.match((await destroy()).diagnostics, /the deletion of xwk01 would delete scsi1 .*attached by hand/);
    site.changeWorld(({ parts }) => {
      parts.proxmox.vms[50021].config.disks.pop();
      delete parts.proxmox.vms[50021].volumes.scsi1;
    });
    const { code, output } = await destroy();
    assert.equal(code, 0, output);
    assert.deepEqual(changesSince(mark), []);
  });

  it("stop it for the only copy of a volume, and do not record that an upgrade has begun", async () => {
    site.edit("shared", ({ releases }) => {
      releases.next = { ...releases.stable, kubernetes: "1.35.13" };
    });
    await site.succeed("up shared");
    await assertRefused(
      { release: "next", workers: { wk: { suffixes: [23] } } },
      /xwk01.*only copy.*seaweedfs.*to move data to xwk03, first run `up` with both/,
    );
    assert.equal((await site.succeed("status x")).x.conditions, undefined);
  });

  it("stop `replace` before it empties a node that the refused `up` would not install", async () => {
    edit({ addons: { openebs } });
    const mark = site.mark();
    const { stacks } = await site.run("up x --only", silent, { replacedNode: "xwk01" });
    assert.match(stacks[0].failure?.causes[0].message, /cannot delete add-on seaweedfs/);
    assert.deepEqual(changesSince(mark), []);
  });

  it("name the setting that allows a loss of data, and the loss itself while Kubernetes is silent", async () => {
    edit({ addons: { openebs }, allowDataLoss: ["seaweedfs"] });
    const { x } = await site.succeed("preview x --only");
    assert.deepEqual(
      x.verdicts.map(({ kind, setting }) => [kind, setting]),
      [["overridden", "allowDataLoss"]],
    );
    const blind = await site.run("preview x --only", silent, { faults: [{ provider: "kubectl", kind: "error" }] });
    assert.deepEqual(
      blind.stacks[0].verdicts.map(({ kind }) => kind),
      ["unknown"],
    );
    assert.match(previewMarkdown(blind).text, /Deleted\*\*[^*]+- the data of add-on seaweedfs is permanently deleted/);
  });

  it("let a targeted update pass that leaves out the refused step", async () => {
    edit({ controlPlanes: harmless.controlPlanes, addons: { openebs } });
    const errors = await withPulumi(site, "x", (stack, options) =>
      stack.up({ ...options, target: ["**VmLegacy::xcp01"] }),
    );
    assert.deepEqual(errors, []);
    assert.match(JSON.stringify(site.world().parts.proxmox.vms[50011].config), /6144/);
  });

  it("let the harmless work pass, as their hint says", async () => {
    edit(harmless);
    await site.succeed("up x --only", silent, true);
    assert.ok(site.world().parts.proxmox.vms[50022]);
  });
});
