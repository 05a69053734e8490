import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCli } from "../../../src/cli/backend/cli.ts";
import { type HistoryEntry, StateFolder } from "../../../src/cli/backend/state-folder.ts";
import { silent, TestSite } from "../support/site.ts";
import { startsDuring } from "../support/starts.ts";

describe("a file backend, read without the Pulumi CLI", () => {
  const site = new TestSite(["shared"]);
  const backend = join(site.folder, ".orrery/lab/state");
  const stacks = join(backend, ".pulumi/stacks/orrery");
  const find = (url = `file://${backend}`) => StateFolder.find(site.folder, { PULUMI_BACKEND_URL: url });
  const run = async (line: string) => (await site.run(line, silent, { skipUpToDate: true })).stacks[0];

  before(async () => assert.equal((await run("up shared"))?.result, "changed"));
  after(() => site.remove());

  it("has the same stacks, state, outputs and tags as the CLI reports", async () => {
    await site.withEngine("shared", async (stack) => {
      const exported = JSON.parse(await stack.run(["stack", "export"]));
      assert.ok(exported.deployment.resources.length > 1);
      assert.deepEqual(find()?.state("shared"), exported);
      const listed: { name: string }[] = JSON.parse(await runCli(["stack", "ls", "--json"], "."));
      assert.deepEqual(
        find()?.names(),
        listed.map(({ name }) => name),
      );
      assert.deepEqual(await stack.outputs(), JSON.parse(await stack.run(["stack", "output", "--json"])));
      assert.deepEqual(find()?.tags("shared"), JSON.parse(await stack.run(["stack", "tag", "ls", "--json"])));
    });
  });

  it("skips an unchanged stack without a start of the CLI", async () => {
    for (const verb of ["preview", "up"]) {
      assert.deepEqual(await startsDuring(async () => assert.equal((await run(`${verb} shared`))?.upToDate, true)), []);
    }
  });

  it("starts the CLI once for a preview, and once for an up without secret outputs", async () => {
    const starts = (line: string) => startsDuring(() => site.succeed(line));
    assert.deepEqual(await starts("preview shared"), ["preview"]);
    assert.deepEqual(await starts("up shared"), ["up"]);
  });

  it("does not skip a stack after `stack import`, which keeps the time of the last update", async () => {
    await run("up shared");
    await site.withEngine("shared", async (stack) => {
      const listed = () => runCli(["stack", "ls", "--json"], ".");
      const before = await listed();
      const state = JSON.parse(await stack.run(["stack", "export"]));
      state.deployment.resources.at(-1).protect = true;
      writeFileSync("edited.json", JSON.stringify(state));
      await stack.run(["stack", "import", "--file", "edited.json"]);
      assert.equal(await listed(), before);
    });
    assert.equal((await run("preview shared"))?.upToDate, undefined);
  });

  it("has the same history as the CLI reports", async () => {
    await site.refresh("shared");
    await site.withEngine("shared", async (stack) => {
      const reported: HistoryEntry[] = JSON.parse(await stack.run(["stack", "history", "--json", "--page-size", "2"]));
      for (const history of [reported, find()?.history("shared", 2)]) {
        assert.deepEqual(
          history?.map(({ kind, result }) => `${kind} ${result}`),
          ["refresh succeeded", "update succeeded"],
        );
      }
    });
  });

  it("has the locks of other processes", () => {
    const locks = join(backend, ".pulumi/locks/organization/orrery/shared");
    assert.equal(find()?.isLocked("shared"), false);
    writeFileSync(join(locks, "a.json"), "{}");
    assert.equal(find()?.isLocked("shared"), true);
    rmSync(locks, { recursive: true });
    assert.equal(find()?.isLocked("shared"), undefined);
    mkdirSync(locks);
  });

  it("leaves everything unexpected to the CLI", () => {
    assert.equal(find("s3://state"), undefined);
    assert.equal(find(`file://${backend}?prefix=other/`), undefined);
    assert.equal(find()?.state("missing"), undefined);
    writeFileSync(join(stacks, "torn.json"), "{");
    assert.equal(find()?.state("torn"), undefined);
    assert.equal(find()?.names(), undefined);
    writeFileSync(join(stacks, "later.json"), JSON.stringify({ version: 5, checkpoint: { latest: {} } }));
    assert.equal(find()?.state("later"), undefined);
    copyFileSync(join(stacks, "shared.json"), join(stacks, "compressed.json"));
    writeFileSync(join(stacks, "compressed.json.gz"), "");
    assert.equal(find()?.state("compressed"), undefined);
    writeFileSync(join(stacks, "removed.json.bak"), "");
    const names = ["missing", "share", "shared", "torn", "removed", "organization/orrery/shared"];
    assert.deepEqual(
      names.filter((name) => find()?.lacks(name)),
      ["missing", "share"],
    );
    rmSync(stacks, { recursive: true });
    assert.equal(find()?.lacks("missing"), undefined);
    writeFileSync(join(backend, ".pulumi/meta.yaml"), "version: 2\n");
    assert.equal(find(), undefined);
  });
});
