import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localBackendOf } from "../../../../src/cli/backend/local-backend.ts";
import { markRehearsal } from "../../../../src/cli/backend/rehearsal-backend.ts";

describe("the project file in a rehearsal's clone", () => {
  const project = "name: site\nruntime: nodejs\n";
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery rehearsal-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const backend of ["", "backend:\n  url: file://~/.orrery/sites/site-ab12/state\n"]) {
    it(`gives plain Pulumi the rehearsal's states, and keeps the site, ${backend ? "with" : "without"} a backend`, () => {
      writeFileSync(join(folder, "Pulumi.yaml"), project + backend);
      const site = localBackendOf(folder);
      assert.equal(site !== undefined, backend !== "");
      markRehearsal({ folder });
      markRehearsal({ folder });
      assert.equal(localBackendOf(folder), site);
      const env = { PATH: process.env.PATH, PULUMI_HOME: join(folder, "home"), PULUMI_SKIP_UPDATE_CHECK: "true" };
      execFileSync("pulumi", ["stack", "init", "luna"], {
        cwd: folder,
        env: { ...env, PULUMI_CONFIG_PASSPHRASE: "x" },
        stdio: "pipe",
      });
      assert.ok(existsSync(join(folder, ".orrery/rehearsal/.pulumi/stacks/site/luna.json")));
    });
  }

  it("is unchanged in the lab", () => {
    writeFileSync(join(folder, "Pulumi.yaml"), project);
    markRehearsal({ folder, lab: true });
    assert.equal(readFileSync(join(folder, "Pulumi.yaml"), "utf8"), project);
  });
});
