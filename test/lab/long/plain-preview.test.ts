import assert from "node:assert/strict";
import { appendFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { referenceTo } from "../../../src/config/secret-text.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { Cluster, program } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { runInLab } from "../support/lab-command.ts";
import { TestSite } from "../support/site.ts";

describe("plain Pulumi with a deployed cluster", function () {
  this.timeout(600_000);
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const folder = foldersOf(site.folder, true).work;
  const file = site.read("Pulumi.x.yaml");
  const edit = (settings) => site.edit("x", (config) => Object.assign(config, settings));
  const fewerNodes = { controlPlanes: { count: 1, cores: 6 }, workers: { wk: { suffixes: [22] } } };

  before(async () => {
    await site.deploy("x");
    await site.pass(600);
    // The folder only has stack files.
    rmSync(join(site.folder, "Pulumi.yaml"));
  });
  afterEach(() => writeFileSync(join(site.folder, "Pulumi.x.yaml"), file));
  after(() => site.remove());

  async function exec(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await runInLab(site.folder, ["exec", ...words]);
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  }

  /** Previews an inline program of the Automation API. */
  async function summaryOf(main: () => Promise<unknown>, options = {}, verb = "preview"): Promise<string> {
    const texts = [];
    const onEvent = ({ diagnosticEvent }) => texts.push(diagnosticEvent?.message.replace(/<\{%.*?%\}>/g, "") ?? "");
    await withPulumi(site, "x", (stack) => {
      stack.workspace.program = main;
      return stack[verb]({ ...options, onEvent }).catch(({ message }) => texts.push(`x: failed with ${message}`));
    });
    return texts
      .filter((text) => text.startsWith("x: "))
      .join("")
      .trim();
  }

  it("ends a preview with the summary of `orrery preview`, also with --diff", async () => {
    edit({
      ...fewerNodes,
      addons: { openebs: { settings: { defaultClass: true }, timeoutSeconds: 777 }, "kubelet-csr-approver": true },
    });
    const outcome = await site.run("preview x --only");
    outcome.stacks[0].warnings = [];
    const [summary] = renderOutcome(outcome, site.folder).split("\n\n");
    assert.match(summary, /VM xcp01: .*restart.*data loss: xwk01.*refused: .*seaweedfs/s);
    const { code, stdout, stderr } = await runInLab(site.folder, ["exec", "pulumi", "preview", "--diff", "-s", "x"]);
    const output = stdout + stderr;
    assert.notEqual(code, 0, output);
    assert.ok(output.includes(summary), `${summary}\n\n${output}`);
    for (const text of [summary, output]) assert.equal(text.split("with a drain and a restart").length, 2, text);
  });

  it("has the summary for `Cluster`, and does not mistake moved resources for changes", async () => {
    edit({ controlPlanes: fewerNodes.controlPlanes });
    const main = async () => {
      new Cluster("x", undefined, { folder });
      new Command("own", { create: pulumi.secret("true"), addPreviousOutputInEnv: false });
    };
    assert.match(await summaryOf(main), /^x: 1 to create, 1 to update\n.*step own\n.*VM xcp01: .*restart\n.*-> 6$/);
  });

  it("reports no loss of a node that --target keeps", async () => {
    edit(fewerNodes);
    const summary = await summaryOf(() => program({ folder }), { target: ["**VmLegacy::xcp01"] });
    assert.match(summary, /^x: 1 to update\n/);
    assert.doesNotMatch(summary, /xwk01/);
  });

  it("reports the loss of a node with --refresh too", async () => {
    edit(fewerNodes);
    assert.match(await summaryOf(() => program({ folder }), { refresh: true }), /data loss: xwk01/);
  });

  it("does not take a resource before the program for a deleted one", async () => {
    const main = () => {
      new Command("own", { create: "true", addPreviousOutputInEnv: false });
      return program({ folder });
    };
    assert.equal(await summaryOf(main, {}, "up"), "");
    assert.equal(await summaryOf(main), "");
    assert.equal(await summaryOf(() => program({ folder })), "x: 1 to delete\n  - delete  step own");
  });

  it("reports a guard that ends the preview, without counts and without repeating its error", async () => {
    const summary = await summaryOf(() => program({ folder }), { replace: ["**::x-secrets"] });
    assert.match(summary, /^x: the change is refused\s*x: failed with .*cannot be replaced/s);
  });

  it("has no summary for a destroy", async () => {
    edit(fewerNodes);
    assert.equal(await summaryOf(() => program({ folder }), { runProgram: true }, "previewDestroy"), "");
  });

  it("refreshes with the program after a namespace has vanished", async () => {
    site.changeWorld((state) => {
      const api = new ClusterApi(new World(state, () => undefined), Object.values(state.parts.kubernetes.clusters)[0]);
      api.delete("v1", "Namespace", "seaweedfs");
    });
    assert.match(
      await exec("pulumi", "refresh", "--run-program", "--yes", "-s", "x"),
      /Refreshing.*x-namespace-seaweedfs.*deleted/s,
    );
    const { x } = await site.succeed("up x --only");
    assert.ok(x.changes.some(({ urn, operation }) => urn.endsWith("x-namespace-seaweedfs") && operation === "create"));
  });

  it("refuses a secret in plain text while its add-on is off", async () => {
    const line = "  orrery:cloudflareToken: made-up-value\n";
    // The lab only opens with valid files.
    const ofPulumi = await summaryOf(() => {
      appendFileSync(join(folder, "Pulumi.x.yaml"), line);
      return program({ folder });
    });
    writeFileSync(join(site.folder, "Pulumi.x.yaml"), file + line);
    const ofOrrery = await runInLab(site.folder, ["preview", "x", "--only"]);
    assert.equal(ofOrrery.code, 2);
    for (const output of [ofOrrery.stderr, ofPulumi]) {
      assert.match(output, /orrery:cloudflareToken: is a secret in plain text/);
      assert.doesNotMatch(output, /made-up-value/);
    }
  });

  it("warns of a misspelled prefix, also if the stack is skipped", async () => {
    await runInLab(site.folder, ["up", "x", "--only"]);
    const other = join(site.folder, "Pulumi.mars.yaml");
    writeFileSync(other, "# Mars\nconfig:\n  orery:cluster: { id: 104 }\n");
    const outputs = [(await runInLab(site.folder, ["preview", "x", "--only"])).stdout];
    outputs.push(await exec("pulumi", "preview", "-s", "x").finally(() => rmSync(other)));
    for (const output of outputs)
      assert.ok(output.includes(`warning: ${other}:3:3: orery:cluster: is ignored`), output);
  });

  it("points to the line in the user's file, and not in the lab's copy", async () => {
    const own = join(site.folder, "Pulumi.x.yaml");
    const wrong = file.replace(/^( +)id: \d+$/m, "\n# A comment, which the copy lacks\n$1id: 77");
    writeFileSync(own, wrong);
    const line = wrong.split("\n").findIndex((text) => text.endsWith("id: 77")) + 1;
    const { stdout } = await runInLab(site.folder, ["exec", "pulumi", "preview", "-s", "x"]);
    assert.ok(stdout.includes(`${own}:${line}:9: orrery:cluster.id: cannot change`), stdout);
    const { stacks } = JSON.parse((await runInLab(site.folder, ["preview", "x", "--only", "--json"])).stdout);
    const [{ message, locations }] = stacks[0].failure.causes;
    assert.match(message, /^ {2}Pulumi.x.yaml: orrery:cluster.id: cannot change/m);
    assert.deepEqual([locations[0].file, locations[0].line], [own, line]);
  });

  it("refuses a referenced secret in plain text, whatever its name", async () => {
    edit({ machine: { patches: [{ machine: { env: { LICENSE: referenceTo("license") } } }] } });
    writeFileSync(join(site.folder, "Pulumi.x.yaml"), `${site.read("Pulumi.x.yaml")}  orrery:license: abc\n`);
    assert.match(await summaryOf(() => program({ folder })), /orrery:license: is a secret in plain text/);
  });
});
