/** Commands read the states after a killed engine, and in a site whose disk is full. */
import assert from "node:assert/strict";
import fs, { existsSync, globSync, lstatSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { commandTable } from "../../../src/cli/dispatch/command-table.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { addBucket } from "../support/recovery-site.ts";

describe("commands that read a state", function () {
  this.timeout(900_000);
  const site = oneNodeSite();
  const outside = mkdtempSync(join(tmpdir(), "orrery-out-"));
  let key = "";

  async function orrery(line: string): Promise<{ code: number; output: string }> {
    const words = line.split(" ").map((word) => word.replace("<key>", key).replace("<out>", outside));
    const { code, stdout, stderr } = await runInLab(site.folder, words);
    return { code, output: stdout + stderr };
  }

  before(async () => {
    key = await addBucket(site);
    await site.deploy("luna");
  });
  after(() => {
    site.remove();
    rmSync(outside, { recursive: true });
  });

  describe("on a full disk", () => {
    const contents = () =>
      globSync("{*,.orrery/**,.orrery/lab/state/.pulumi/**}", { cwd: site.folder })
        .sort()
        .map((name) => `${name} ${lstatSync(join(site.folder, name)).mtimeMs}`);

    // Root ignores permissions, and other users cannot mount a small disk.
    before(() => {
      const { statfsSync } = fs;
      const full = (path: string) => path.startsWith(site.folder) && { blocks: 1, bfree: 0, bavail: 0 };
      mock.method(fs, "statfsSync", (path: string) => ({ ...statfsSync(path), ...full(path) }));
      syncBuiltinESMExports();
    });
    after(() => {
      mock.restoreAll();
      syncBuiltinESMExports();
    });

    const reading = ["status luna", "preview luna", "validate", "images", "report --to <out>/full"];
    for (const line of reading) {
      it(`${line} works, and writes nothing to the site`, async () => {
        const before = contents();
        const { code, output } = await orrery(line);
        assert.equal(code, 0, output);
        assert.deepEqual(contents(), before);
        if (line.startsWith("status")) assert.ok(output.includes(join(site.folder, ".orrery/lab/luna/kubeconfig")));
      });
    }

    for (const line of ["up luna --yes", "backup", "images --prune"]) {
      it(`${line} stops with one error`, async () => {
        const before = contents();
        assert.deepEqual(await orrery(line), {
          code: 1,
          output: `error: cannot write to ${join(site.folder, ".orrery/lab/work")}: its disk is full\nnext: free up space on that disk, then run the command again\n`,
        });
        assert.deepEqual(contents(), before);
      });
    }
  });

  describe("after a kill in the middle of a checkpoint", () => {
    /** The cheapest call of each command that gets as far as the states. With a pattern, it ends with that refusal. */
    const calls: [line: string, refusal?: RegExp][] = [
      ["status"],
      ["preview luna"],
      ["up shared --yes"],
      ["kubeconfig"],
      ["doctor"],
      ["outdated"],
      ["upgrade luna --yes"],
      ["credentials luna ada"],
      ["exec pulumi stack ls"],
      ["support --to <out>/support.txt"],
      ["report --to <out>/torn"],
      ["images"],
      ["backup"],
      ["drill luna", /has no etcd snapshot/],
      ["recover --state-only --key <key>"],
      ["drift shared"],
      ["defragment luna"],
      ["power-on luna"],
      ["resume pve01"],
      ["render luna --to <out>/git"],
      ["reboot luna lunawk09 --yes", /lunawk09/],
      ["replace luna lunawk09 --yes", /lunawk09/],
      ["destroy shared --yes", /luna/],
    ];
    /** These open the states like `reboot` and `power-on`, but take long or change the cluster. */
    const costly = [
      "start",
      "import",
      "secrets",
      "maintain",
      "update-hosts",
      "shutdown",
      "restore",
      "forget-host",
      "rotate",
    ];
    const withoutState = ["init", "tokens", "setup", "completion", "validate", "machine-config", "network", "stages"];

    it("are all listed here", () => {
      const listed = [...calls.map(([line]) => line.split(" ")[0]), ...costly, ...withoutState];
      assert.deepEqual(listed.sort(), [...commandTable.keys()].sort());
    });

    for (const [line, refusal] of calls) {
      it(`${line} continues`, async () => {
        // The backend writes a temporary file, rewrites the attributes in place, and then renames the file.
        const states = globSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/*/*.json"));
        assert.equal(states.length, 2);
        for (const state of states) for (const ending of [".attrs", ".18f7c4b6.tmp"]) writeFileSync(state + ending, "");
        const { code, output } = await orrery(line);
        if (refusal) assert.match(output, refusal);
        assert.equal(code !== 0, refusal !== undefined, output);
        assert.doesNotMatch(output, /EOF/);
        assert.ok(!states.some((state) => existsSync(`${state}.attrs`)), output);
      });
    }
  });
});
