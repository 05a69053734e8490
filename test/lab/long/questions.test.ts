import assert from "node:assert/strict";
import type { RunOptions } from "../../../src/cli/progress/run-options.ts";
import { confirm, openTerminal } from "../../../src/cli/progress/terminal.ts";
import { waitForHealth } from "../../../src/cli/run/status/wait-for-health.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { maintainHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { shutDown } from "../../../src/features/hosts/cli/power.ts";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { rotate } from "../../../src/features/rotation/cli/rotate.ts";
import { withKeyboard } from "../../support/keyboard.ts";
import { requestOf } from "../../support/run-request.ts";
import { runReplace, runRequest, runUpgrade } from "../support/checked-runs.ts";
import { runCommand } from "../support/command-line.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a person at a terminal", () => {
  const site = new TestSite().withoutBackups();
  const common = { lab: true, json: false, parallel: 2, folder: site.folder };
  const request = (line: string) => requestOf([...line.split(" "), "--lab", "--folder", site.folder]);
  const run = (line: string) => (options: RunOptions) => runRequest(request(line), options);
  const set = (stack: string, values: object) => site.edit(stack, (config) => Object.assign(config, values));
  const resize = (cores: number) => set("luna", { controlPlanes: { count: 1, cores } });
  const release = (versions: object) =>
    site.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, versions));
  const log = () => {};
  /** Each line, with the lab's mark at the time. */
  const announced: [string, number][] = [];
  const announce = (lines: string[]): void => {
    for (const line of lines) announced.push([line, site.mark()]);
  };

  function type<T>(lines: string[], work: (options: RunOptions) => Promise<T>) {
    const keys = lines.map((line) => `${line}\n`);
    return withKeyboard(keys, () =>
      work({ ...openTerminal({ json: false, lab: false }).options, display: () => silent, announce }),
    );
  }

  async function decline<T>(answer: string, work: (options: RunOptions) => Promise<T>) {
    const states = () =>
      ["shared", "luna"].map((name) => site.read(`.orrery/lab/state/.pulumi/stacks/orrery/${name}.json`));
    const [mark, before] = [site.mark(), states()];
    const typed = await type([answer], work);
    assert.deepEqual(site.recordsSince(mark), []);
    assert.deepEqual(states(), before);
    return typed;
  }

  before("is not asked before a first up", async () => {
    release({ talos: "v1.14.0", kubernetes: "1.33.13" });
    set("luna", { controlPlanes: { count: 1 }, workers: {}, addons: {} });
    const { result, screen } = await type([], run("up luna"));
    assert.deepEqual([result?.ok, screen], [true, ""]);
  });
  after(() => site.remove());

  it("destroys and stops nothing with a wrong word", async () => {
    assert.equal((await decline("yes", run("destroy luna"))).result, undefined);
    const asking = { ...common, host: "pve01", confirm: () => confirm("This stops nodes.", "pve01") };
    for (const command of [shutDown, maintainHost]) {
      const { result } = await decline<{ error?: string }>("pve02", (options) => command(asking, { options, log }));
      assert.match(result.error ?? "", /was not confirmed/);
    }
  });

  it("can decline rotate and reboot --host", async () => {
    const rotation = await decline("no", (options) =>
      assert.rejects(
        rotate("luna", { ...common, apis: ["kubernetes"], without: [], reboot: true }, { options, log }),
        /not confirmed/,
      ),
    );
    assert.match(rotation.screen, /kubeconfigs stop working\nIt drains and reboots lunacp01/);
    const reboot = await decline("no", (options) => rebootNodes({ ...common, nodes: [], host: "pve01" }, options, log));
    assert.match(reboot.screen, /luna: lunacp01\nContinue/);
    assert.equal(reboot.result.ok, false);
  });

  it("sees a pending restart in the questions of up and replace", async () => {
    resize(5);
    const up = await decline("no", run("up luna"));
    assert.deepEqual([up.result?.ok, up.result?.stacks[1].result], [false, "skipped"]);
    const replace = await decline("yes", (options) =>
      runReplace({ ...common, verb: "replace", stack: "luna", node: "lunacp01" }, options),
    );
    assert.match(up.screen, /drains and reboots:\n +lunacp01: hardware/);
    assert.match(replace.screen, /pending changes of luna:.*VM lunacp01: hardware.*Type "lunacp01"/s);
    assert.equal(replace.result, undefined);
  });

  it("is not asked about a refused change, even if shared changes first", async () => {
    site.addCandidate();
    set("luna", {
      controlPlanes: {
        count: 1,
        cores: 5,
        patches: [
          { machine: { systemDiskEncryption: { ephemeral: { provider: "luks2", keys: [{ nodeID: {}, slot: 0 }] } } } },
        ],
      },
    });
    const { result, screen } = await type([], run("up luna"));
    assert.deepEqual([screen, result?.stacks[0].result, result?.stacks[1].refusals?.length], ["", "changed", 1]);
  });

  it("is not asked with `confirm: false`, or with --yes", async () => {
    for (const yes of [false, true]) {
      set("shared", { confirm: yes && undefined });
      resize(yes ? 6 : 5);
      const up = await type([], run(`up luna --only${yes ? " --yes" : ""}`));
      const reboot = await type([], (options) =>
        rebootNodes({ ...common, nodes: [], host: "pve01", yes }, options, log),
      );
      assert.deepEqual(
        [up.result?.stacks[0].result, reboot.result.ok, up.screen + reboot.screen],
        ["changed", true, ""],
      );
    }
  });

  it("is asked once for all steps of an upgrade, before shared gets the release", async () => {
    release({ talos: "v1.14.1", kubernetes: "1.35.12" });
    const upgrade = (options: RunOptions) => runUpgrade({ ...common, verb: "upgrade", stack: "luna" }, options, log);
    const declined = await decline("no", upgrade);
    assert.deepEqual(
      declined.result?.stacks.map(({ result }) => result),
      ["skipped", "skipped"],
    );
    assert.match(declined.screen, /drains and reboots:\n +lunacp01: upgrade.*These steps follow/s);
    assert.match(declined.screen, /These steps follow.*from 1.33.13 to 1.35.12 cannot be undone/s);
    const { result, screen } = await type(["yes"], upgrade);
    assert.deepEqual([result?.ok, screen], [true, declined.screen]);
  });

  it("sees the health and the running versions in the status", async () => {
    const outcome = await waitForHealth(request("status luna"), 1, {
      options: { display: () => silent, stop: neverStopped },
      log,
    });
    assert.ok(outcome?.ok);
    assert.match(
      renderOutcome(outcome, site.folder),
      /^luna: healthy, 1 of 1 nodes ready\n.*│ v1\.14\.1 +│ 1\.35\.12 /s,
    );
  });

  it("is asked about a step that cannot be undone, which a script only announces", async () => {
    release({ kubernetes: "1.36.8" });
    const text = "Kubernetes in luna: the upgrade from 1.35.12 to 1.36.8 cannot be undone";
    assert.ok((await decline("no", run("up luna"))).screen.includes(`upgrades permanently:\n    ${text}`));
    await site.succeed("up shared");
    announced.length = 0;
    const mark = site.mark();
    const outcome = await run("up luna --only")({ display: () => silent, stop: neverStopped, announce });
    assert.deepEqual([outcome?.stacks[0].result, announced], ["changed", [[`luna: warning: ${text}`, mark]]]);
    assert.doesNotMatch(String(outcome?.stacks[0].warnings), /undone/);
  });

  it("gets no green line for a silent cluster, and exit code 1 only with --wait", async () => {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[102011] ?? assert.fail(), { status: "stopped" });
      Object.assign(parts.talos?.machines["vm/102011"] ?? assert.fail(), { phase: "off", ready: false });
    });
    const kinds: string[] = [];
    const outcome = await site.run("status luna", { ...silent, finish: (_, { kind }) => void kinds.push(kind) });
    assert.deepEqual([outcome.ok, outcome.stacks[0].result, kinds], [true, "shown", ["failed"]]);
    const { ok, stacks } = await runCommand(site, 1, "status", "luna", "--wait", "--timeout", "1");
    assert.deepEqual([ok, stacks[0].health.state, stacks[0].summary.nodes[0].versions], [false, "unreachable", {}]);
  });
});
