import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { plainDisplay } from "../../../src/cli/progress/display.ts";
import { storedIn } from "../../../src/cli/state/format.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { storedCheckout } from "../../../src/model/checkout.ts";
import { git } from "../../support/dated-git.ts";
import { userSettings } from "../../support/user-settings.ts";
import { withPulumi } from "../support/automation.ts";
import { runCommand } from "../support/command-line.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";

describe("a site that a team deploys from Git", () => {
  keepCheckpoints();
  const site = oneNodeSite();
  const inGit = (line: string): string => git(site.folder, line);
  const set = (settings: object): void => site.edit("luna", (config) => Object.assign(config, settings));
  const run = async (line: string, mishaps = {}) => (await site.run(line, undefined, mishaps)).stacks.at(-1);
  const plainUp = async (name: string) => (await withPulumi(site, name, (stack, options) => stack.up(options))).join();
  const cores = (): number | undefined => site.world().parts.proxmox.vms[102021]?.config.cpu.cores;
  const behind = /stack luna was deployed from commit \w+ \("worker", Test, .* behind it; run `git pull`/;

  async function killedUp(operation: string, token: string): Promise<void> {
    const faults = [{ operation, token, subject: "lunawk01", kind: "kill" }];
    assert.equal((await run("up luna --only", { faults })).result, "failed");
    await hooksEnded();
  }

  before(async () => {
    await site.deploy("luna");
    writeFileSync(join(site.folder, ".gitignore"), ".orrery/\n");
    for (const line of ["init -b main", "add --all", "commit -m first"]) inGit(line);
  });
  afterEach(() => delete process.env.ORRERY_ROLL_BACK_TO);
  after(() => site.remove());

  it("refuses a checkout that is behind, even if the colleague's `up` was killed", async () => {
    set({ workers: { wk: { count: 1, cores: 6 } } });
    inGit("commit -am worker");
    await killedUp("create", "VmLegacy");
    inGit("checkout HEAD~1");
    try {
      assert.match((await run("up luna --only")).refusals.join(), behind);
      assert.match((await run("destroy luna")).failure.causes[0].message, behind);
      for (const command of ["reboot luna lunacp01", "defragment luna", "rotate luna --talos --yes"])
        assert.match((await runCommand(site, 1, ...command.split(" "))).error, behind);
      assert.equal(cores(), 6);
    } finally {
      inGit("checkout main");
    }
  });

  it("resizes a VM that the killed `up` has not configured", async () => {
    set({ workers: { wk: { count: 1, cores: 4 } } });
    inGit("commit -am worker");
    await site.succeed("up luna --only");
    assert.equal(cores(), 4);
  });

  it("refuses plain Pulumi too, shows the commit, and does not recommend an `up`", async () => {
    inGit("checkout HEAD~2");
    try {
      assert.match(await plainUp("luna"), behind);
      const { result, refusals } = await run("preview luna --only");
      assert.equal(result, "planned");
      assert.match(refusals.join(), behind);
      const status = renderOutcome(await site.run("status luna"), site.folder);
      assert.match(status, behind);
      assert.match(status, /deployed with Orrery \d\S+, commit \w+ \("worker"/);
      assert.doesNotMatch(status, /up luna/);
    } finally {
      inGit("checkout main");
    }
  });

  it("runs each Git command once for the `status` of all stacks", async () => {
    const trace = join(site.folder, ".orrery/git-trace");
    process.env.GIT_TRACE = trace;
    await site.run("status").finally(() => delete process.env.GIT_TRACE);
    const commands = readFileSync(trace, "utf8").match(/(?<=built-in: git ).*/g);
    assert.ok(commands.some((command) => command.includes("Pulumi.luna.yaml")));
    assert.deepEqual(commands, [...new Set(commands)]);
  });

  it("reverts a resize that was killed after the VM had changed", async () => {
    set({ workers: { wk: { count: 1, cores: 6 } } });
    inGit("commit -am cores");
    await killedUp("update", "VmLegacy");
    assert.equal(cores(), 6);
    inGit("revert --no-edit HEAD");
    assert.match((await run("preview luna --only")).warnings.join(), /an update of VM lunawk01 has not finished/);
    assert.equal((await run("up luna --only")).failure, undefined);
    assert.equal(cores(), 4);
  });

  it("reverts a patch that was killed after the node had got it", async () => {
    const isPatched = (): boolean => JSON.stringify(site.world().parts.talos.machines).includes("CANCELLED_JOB");
    set({ machine: { patches: [{ machine: { nodeLabels: { CANCELLED_JOB: "yes" } } }] } });
    await killedUp("update", "ConfigurationApply");
    assert.ok(isPatched());
    inGit("checkout .");
    assert.equal((await run("up luna --only", { skipUpToDate: true })).failure, undefined);
    assert.ok(!isPatched());
  });

  it("sees no change in a new commit alone, and accepts the plan of the commit before it", async () => {
    inGit("commit --allow-empty -m review");
    assert.equal((await run("preview luna --only", { skipUpToDate: true })).upToDate, true);
    const plan = join(site.folder, ".orrery/plan.json");
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      const { stdout } = await stack.preview({ ...options, plan, expectNoChanges: true, diff: true });
      assert.doesNotMatch(stdout, /checkout/);
      inGit("commit --allow-empty -m merge");
      await stack.up({ ...options, plan, expectNoChanges: true });
    });
    assert.deepEqual(errors, []);
  });

  describe("on a laptop", () => {
    const user = userSettings();
    beforeEach(() => user.set({ GITHUB_ACTIONS: "" }));

    it("keeps a change that was committed after its deployment, and does not block `shared` with it", async () => {
      inGit("switch -c try");
      set({ workers: { wk: { count: 1, cores: 6 } } });
      await site.succeed("up luna");
      inGit("commit -am cores");
      inGit("-c user.name=Colleague switch main");
      assert.match((await run("up luna --only")).refusals.join(), /uncommitted changes, .* of Pulumi\.luna\.yaml/);
      assert.equal(cores(), 6);
      await site.succeed("up --only --exclusive --push shared");
      inGit("merge try");
    });

    it("records the files that it deploys, although the user edits them during the run", async () => {
      inGit("commit --allow-empty -m start");
      const deployed = inGit("rev-parse HEAD:Pulumi.luna.yaml").slice(0, 16);
      const display = () => {
        set({ workers: { wk: { count: 2 } } });
        return plainDisplay(() => undefined);
      };
      assert.equal((await run("up luna --only", { display }).finally(() => inGit("checkout ."))).failure, undefined);
      await site.withEngine("luna", async ({ opened }) =>
        assert.equal(storedCheckout(storedIn(opened)).content.files["Pulumi.luna.yaml"].version, deployed),
      );
    });

    it("does not skip a stack whose recorded files will never be committed", async () => {
      const isSkipped = async (patch: string): Promise<boolean> => {
        writeFileSync(join(site.folder, "patch.yaml"), `machine: { nodeLabels: { a: b } } # ${patch}\n`);
        inGit("add patch.yaml");
        const { upToDate, failure } = await run("up luna --only", { skipUpToDate: true });
        assert.equal(failure, undefined);
        return upToDate === true;
      };
      set({ machine: { patches: [{ file: "patch.yaml" }] } });
      assert.deepEqual(
        [await isSkipped("draft"), await isSkipped("final"), await isSkipped("final")],
        [false, false, true],
      );
    });
  });

  it("refuses an older Orrery, until the user has gone back on purpose", async () => {
    await site.withEngine("shared", async (stack) => {
      await stack.state.edit((state) => {
        storedCheckout(storedIn(state)).version = "99.0.0";
        return state;
      });
    });
    assert.match(await plainUp("shared"), /deployed with Orrery 99\.0\.0/);
    process.env.ORRERY_ROLL_BACK_TO = (await run("up shared")).refusals[0].split("=").at(-1);
    assert.equal((await run("up shared")).result, "unchanged");
    delete process.env.ORRERY_ROLL_BACK_TO;
    assert.equal(await plainUp("shared"), "");
  });
});
