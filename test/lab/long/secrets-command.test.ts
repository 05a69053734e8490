/** Runs `orrery secrets` with the Pulumi CLI and a state in a folder. A stand-in for `kubectl` has one Secret. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SecretResult } from "../../../src/cli/secrets/complete.ts";
import { asSecret } from "../../../src/cli/state/secrets.ts";
import { checkOutput } from "../support/unexpected-output.ts";

const root = join(import.meta.dirname, "../../..");
const kubectl = `#!/bin/sh
case "$*" in
  *"secret openbao-unseal "*"{.data.key}") printf old | base64 ;;
  *"secret openbao-unseal "*) echo {} ;;
esac
`;

describe("orrery secrets", () => {
  let cwd: string;
  before(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-secrets-"));
    for (const file of ["Pulumi.shared.yaml", "Pulumi.sol.yaml"])
      cpSync(join(root, "examples/platform", file), join(cwd, file));
    writeFileSync(join(cwd, "Pulumi.yaml"), "name: site\nruntime: nodejs\n");
    writeFileSync(join(cwd, "kubectl"), kubectl, { mode: 0o755 });
  });
  after(() => rmSync(cwd, { recursive: true }));

  it("only creates the secrets that neither the stack file, the state nor the cluster has", () => {
    const env = {
      ...process.env,
      PATH: `${cwd}:${process.env.PATH}`,
      // Installs only the tools of the lab.
      ORRERY_LAB: "",
      ORRERY_COMMAND: `${process.execPath} ${join(root, "src/cli/main.ts")}`,
      PULUMI_HOME: join(cwd, "home"),
      PULUMI_BACKEND_URL: `file://${cwd}`,
      PULUMI_CONFIG_PASSPHRASE: "test",
      PULUMI_SKIP_UPDATE_CHECK: "1",
    };
    const options = { cwd, env, encoding: "utf8" } as const;
    const sh = (line: string, input = "") => execFileSync("sh", ["-c", line], { ...options, input }).trim();
    const run = () => {
      const args = [join(root, "src/cli/main.ts"), "secrets", "--json", "--folder", cwd];
      const result = spawnSync(process.execPath, args, options);
      checkOutput(result.stderr);
      return result;
    };
    assert.match(run().stderr, /^error: the backend has no stack sol; .* pulumi stack init sol$/m);

    sh(
      "pulumi stack init shared && pulumi stack init sol && pulumi config set --secret orrery:grafanaPassword",
      "mine",
    );
    const file = () => readFileSync(join(cwd, "Pulumi.sol.yaml"), "utf8");

    // The state is lost, but this machine has deployed the cluster.
    mkdirSync(join(cwd, ".orrery/sol"), { recursive: true });
    writeFileSync(join(cwd, ".orrery/sol/kubeconfig"), "{}");
    const untouched = file();
    const lost = JSON.parse(run().stdout).secrets.find(({ key }: SecretResult) => key === "orrery:openbaoUnsealKey");
    assert.match(lost.note, /the state does not have the cluster, but .*kubeconfig exists/);
    assert.equal(file(), untouched);

    const resource = (type: string, more: object) => ({
      urn: `urn:pulumi:sol::site::${type}::site-sol`,
      type,
      ...more,
    });
    const resources = [
      resource("pulumi:pulumi:Stack", { outputs: { kubeconfig: asSecret("{}") } }),
      resource("kubernetes:core/v1:Secret", {
        inputs: { metadata: { name: "zitadel-masterkey", namespace: "zitadel" } },
      }),
    ];
    const provider = { type: "passphrase", state: { salt: /^encryptionsalt: (.*)/m.exec(file())?.[1] } };
    sh("pulumi stack import", JSON.stringify({ version: 3, deployment: { secrets_providers: provider, resources } }));

    const { status, stdout, stderr } = run();
    assert.deepEqual([status, stderr], [1, ""]);
    const of = (name: string): SecretResult =>
      JSON.parse(stdout).secrets.find(({ key }: SecretResult) => key === `orrery:${name}`);
    const names = ["grafanaPassword", "powerdnsApiKey", "zitadelMasterkey", "openbaoUnsealKey", "cloudflareToken"];
    assert.deepEqual(
      names.map((name) => of(name).result),
      ["kept", "created", "missing", "missing", "missing"],
      stdout,
    );

    sh(of("backupSecretKey").fix ?? assert.fail(), "of the bucket");
    assert.equal(sh("pulumi config get orrery:backupSecretKey --stack shared"), "of the bucket");

    assert.equal(lost.fix, of("openbaoUnsealKey").fix);
    sh(of("openbaoUnsealKey").fix?.split(", run ")[1].replace("<file>", ".orrery/sol/kubeconfig") ?? assert.fail());
    const config = JSON.parse(sh("pulumi config --json --show-secrets"));
    const [own, created, , restored] = names.map((name) => config[`orrery:${name}`]?.value);
    assert.deepEqual([own, created.length, restored], ["mine", 32, "old"]);
    const before = file();
    assert.ok(!(before + stdout).includes(created));
    assert.match(run().stdout, /"shared",\s+"key": "orrery:backupSecretKey",\s+"result": "kept"/);
    assert.equal(file(), before);
  });
});
