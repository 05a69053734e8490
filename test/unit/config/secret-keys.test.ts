import assert from "node:assert/strict";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkFile } from "../../../src/config/check-file.ts";
import { isSecretKey } from "../../../src/config/secret-keys.ts";
import { projectFolder } from "../../../src/setup/places.js";

describe("secret keys in plain text", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  after(() => rmSync(folder, { recursive: true }));

  function problemsWith(config: object) {
    const file = "Pulumi.luna.yaml";
    writeFileSync(join(folder, file), JSON.stringify({ config }));
    return checkFile(join(folder, file), file).problems;
  }

  it("are errors without their values, in any namespace, even if no add-on uses them", () => {
    assert.deepEqual(problemsWith({ "clusters:cloudflareToken": "abc" }), [
      {
        file: "Pulumi.luna.yaml",
        path: "clusters:cloudflareToken",
        message: "is a secret in plain text",
        hint: "revoke it, and set a new one with pulumi config set --secret orrery:cloudflareToken",
      },
    ]);
    const others = {
      "orrery:downstreamCloudflareToken": "a",
      "orrery:downstreamProxmoxCsiToken-media": "a",
      "orrery:alertsChat": "https://chat.example.net/b",
      "site:alertsChat": `https://chat.example.net/hooks/${"x".repeat(24)}`,
      "orrery:piholePassword": 471100,
    };
    assert.equal(problemsWith(others).length, 5);
  });

  it("include the key of a receiver that the stack file has, whatever its value", () => {
    const settings = { alerts: { receivers: { chat: { type: "webhook" } } } };
    const problems = problemsWith({
      "orrery:cluster": { id: 102, release: "stable", addons: { "kube-prometheus-stack": { settings } } },
      "site:alertsChat": "https://ntfy.example.net/ops",
      "site:alertsDashboard": "https://grafana.example.net/list",
    });
    assert.deepEqual(
      problems.map(({ path, message }) => `${path} ${message}`),
      ["site:alertsChat is a secret in plain text"],
    );
  });

  it("do not include encrypted values and the user's own keys", () => {
    const written = {
      "orrery:cloudflareToken": { secure: "v1:a" },
      "orrery:tokenName": "a",
      "site:alertsChannel": "ops",
      "site:alertsDashboard": "https://grafana.example.net/alerting/list",
    };
    assert.deepEqual(problemsWith(written), []);
  });

  it("include every key in the sources", () => {
    const files = globSync("{components,src/{addons,catalogue,features,program,proxmox,talos,util}}/**/*.ts", {
      cwd: projectFolder,
      exclude: ["src/features/*/{cli,operations}"],
    });
    const keys = files.flatMap(
      (file) => readFileSync(join(projectFolder, file), "utf8").match(/(?<=configKey: ")\w+/g) ?? [],
    );
    assert.ok(keys.includes("cloudflareToken"));
    assert.deepEqual(
      keys.filter((key) => !isSecretKey(key)),
      [],
      "add them to src/config/secret-keys.ts",
    );
  });
});
