import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { requireCurrentSettings } from "../../../../src/cli/ci/workspace.ts";

describe("a job for an older commit", () => {
  const { GITHUB_REF_NAME, GITHUB_SHA } = process.env;
  let folder: string;
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.net", ...args], {
      cwd: folder,
      stdio: "pipe",
    });
  function commit(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    git("add", ".");
    git("commit", "--no-gpg-sign", "-m", "edit");
  }
  function changeOnBranch(file: string): void {
    commit({ [file]: "export {};\n" });
    git("update-ref", "refs/remotes/origin/main", "HEAD");
    git("reset", "--hard", "HEAD~");
  }

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-job-"));
    Object.assign(process.env, { GITHUB_REF_NAME: "main", GITHUB_SHA: "abc" });
    git("init");
    commit({
      "Pulumi.own.yaml": "config: {}\n",
      "Pulumi.sol.yaml": "config: { orrery:cluster: { id: 1, release: stable } }\n",
    });
  });
  after(() => {
    rmSync(folder, { recursive: true });
    for (const [name, value] of Object.entries({ GITHUB_REF_NAME, GITHUB_SHA })) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  });

  it("is refused if the program that defines its cluster has changed", async () => {
    changeOnBranch("clusters/own.ts");
    await assert.rejects(requireCurrentSettings(folder, "own"), /the settings of own have changed since/);
    await requireCurrentSettings(folder, "sol");
  });

  it("continues if only a test has changed", async () => {
    changeOnBranch("test/own.test.ts");
    await requireCurrentSettings(folder, "own");
  });
});
