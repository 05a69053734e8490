import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { secretsBundleOf } from "../../../../../src/features/import/operations/secrets-bundle.ts";
import { talosctlPath } from "../../../../../src/util/required-tools.ts";

describe("the secrets in a machine configuration", () => {
  const cwd = mkdtempSync(join(tmpdir(), "orrery-test-"));
  const read = (name: string) => readFileSync(join(cwd, name), "utf8");
  before(() => {
    const talosctl = (line: string) => execFileSync(talosctlPath("v1.13.9"), line.split(" "), { cwd, stdio: "pipe" });
    talosctl("gen secrets --talos-version v1.6");
    talosctl("gen config home https://10.0.0.1:6443 --with-secrets secrets.yaml --talos-version v1.13");
  });
  after(() => rmSync(cwd, { recursive: true }));

  it("are those that talosctl has generated it from", () => {
    assert.deepEqual(parse(secretsBundleOf(read("controlplane.yaml"), "cp1")), parse(read("secrets.yaml")));
  });

  it("are refused from a worker, if one is missing, and with a key that would be lost", () => {
    assert.throws(() => secretsBundleOf(read("worker.yaml"), "wk1"), /from wk1: it is a worker/);
    const changed = (key: string) => read("controlplane.yaml").replace(" secretboxEncryptionSecret:", ` ${key}:`);
    assert.throws(() => secretsBundleOf(changed("other"), "cp1"), /has no cluster\.secretboxEncryptionSecret$/);
    assert.throws(() => secretsBundleOf(changed("aescbcEncryptionSecret"), "cp1"), /of Talos 1\.2 or earlier/);
  });
});
