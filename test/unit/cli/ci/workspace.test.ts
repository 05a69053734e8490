import assert from "node:assert/strict";
import { appendFileSync, cpSync, globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requirePassphrase } from "../../../../src/cli/ci/workspace.ts";
import { projectFolder } from "../../../../src/setup/places.js";

describe("the passphrase of a job", () => {
  const { env } = process;
  let site: string;

  beforeEach(() => {
    process.env = { ...env, PULUMI_ACCESS_TOKEN: "", PULUMI_CONFIG_PASSPHRASE: "" };
    site = mkdtempSync(join(tmpdir(), "orrery-kms-"));
    for (const file of globSync("Pulumi*.yaml", { cwd: projectFolder }))
      cpSync(join(projectFolder, file), join(site, file));
  });

  afterEach(() => {
    process.env = env;
    rmSync(site, { recursive: true });
  });

  function use(provider: string, ...stacks: string[]): void {
    for (const stack of stacks) appendFileSync(join(site, `Pulumi.${stack}.yaml`), `secretsprovider: ${provider}\n`);
  }

  it("is only required for the stacks without a KMS key", () => {
    use("awskms://alias/orrery?region=eu-central-1", "shared", "sol", "luna");
    requirePassphrase(site, ["luna"]);
    for (const clusters of [["terra"], undefined])
      assert.throws(() => requirePassphrase(site, clusters), /set this secret, or give terra a KMS key too/);
    use("hashivault://orrery", "terra");
    requirePassphrase(site);
  });

  it("is not blamed for a syntax error in a file with a KMS key", () => {
    use("hashivault://orrery", "shared", "luna");
    appendFileSync(join(site, "Pulumi.luna.yaml"), "a: [\n");
    assert.throws(() => requirePassphrase(site, ["luna"]), /Pulumi.luna.yaml.*invalid YAML in line/);
  });

  it("is required for the default provider", () => {
    use("default", "shared", "luna");
    assert.throws(() => requirePassphrase(site, ["luna"]), /set this secret, or PULUMI_ACCESS_TOKEN/);
  });
});
