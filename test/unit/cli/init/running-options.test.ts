import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkFolder } from "../../../../src/cli/init/checks.ts";
import { askForSite, givenStart } from "../../../../src/cli/init/starts.ts";

const optionsWith = (more: object) => ({ endpoint: [], fingerprint: [], machines: [], node: [], ...more });

describe("the options of `init` for a running cluster", () => {
  const talosconfig = "my config";

  it("include those for the hosts of its VMs", () => {
    assert.equal(givenStart(optionsWith({ talosconfig, endpoint: ["pve"], pool: "none", id: "7" })), "cluster");
  });

  for (const [given, message] of [
    [{ talosconfig, "disk-encryption": "tpm" }, /^--disk-encryption has no effect for a running cluster/],
    [{ talosconfig, bridge: "vmbr1" }, /^--bridge has no effect for a running cluster/],
    [{ talosconfig, machines: ["192.0.2.1"] }, /^--machines cannot be used with --talosconfig/],
    [{ node: ["192.0.2.1"] }, /^--node requires --talosconfig/],
  ]) {
    it(`refuse ${JSON.stringify(given)}`, () => assert.throws(() => givenStart(optionsWith(given)), { message }));
  }

  it("become questions in a terminal, until the file exists", async () => {
    const typed = ["cluster", "/missing/talosconfig", import.meta.filename];
    const asked: string[] = [];
    const ask = async (text: string) => typed[asked.push(text) - 1] ?? assert.fail(text);
    await assert.rejects(askForSite(tmpdir(), optionsWith({}), { ask, tell() {} }), /is not a talosconfig/);
    assert.match(asked[2], /\/missing\/talosconfig does not exist/);
  });

  it("lead to `import` in a site that exists", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-existing-"));
    try {
      writeFileSync(join(folder, "Pulumi.shared.yaml"), "");
      assert.throws(() => checkFolder(folder, optionsWith({ talosconfig })), /import <name> --talosconfig 'my config'/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
