import assert from "node:assert/strict";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { askSecret } from "../../../../src/cli/secrets/ask.ts";
import { completeSecrets, type SecretResult } from "../../../../src/cli/secrets/complete.ts";
import type { SecretStore } from "../../../../src/cli/secrets/store.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";

async function complete(more: Partial<SecretStore> = {}, clientId = "pending-argocd") {
  const files = structuredClone(readStackFiles(join(import.meta.dirname, "../../../../examples/platform")));
  const { sol } = files.clusters;
  sol.addons = JSON.parse(JSON.stringify(sol.addons).replace("pending-argocd", clientId));
  // Without its own settings, the downstream cluster has the same token for volumes.
  Object.assign(sol.downstream?.clusters.media ?? {}, { addons: {} });
  const values: Record<string, string> = {};
  const store: SecretStore = {
    stack: "sol",
    keys: async () => [],
    async add(key, value) {
      values[key.replace("orrery:", "")] = value;
      return true;
    },
    isDeployed: async () => false,
    hasSecret: async () => false,
    ...more,
  };
  const asked: string[] = [];
  const ask = async (question: string) => {
    asked.push(question.split(":")[1]);
    return question.includes("Proxmox") ? `answer ${asked.length}` : "";
  };
  const results: SecretResult[] = [];
  for await (const result of completeSecrets(planCluster("sol", files), store, ask)) results.push(result);
  return { values, asked, results };
}

describe("secrets", () => {
  it("creates the random secrets in their formats, and asks once for each token", async () => {
    const { values, asked } = await complete();
    assert.deepEqual(asked.sort(), [
      "alertsOps",
      "backupPingUrl",
      "backupSecretKey-media",
      "cloudflareToken",
      "downstreamProxmoxToken",
      "proxmoxCsiToken",
    ]);
    assert.equal(values.downstreamProxmoxCsiToken, values.proxmoxCsiToken);
    assert.equal(new Set(Object.values(values)).size, Object.keys(values).length - 1);
    assert.equal(values.cloudflareToken, undefined);
    assert.match(values.openbaoUnsealKey, /^[0-9a-f]{64}$/);
    assert.equal(values.zitadelMasterkey.length, 32);
    for (const kind of [/[A-Z]/, /[a-z]/, /\d/, /\W/]) assert.match(values.zitadelAdminPassword, kind);
    assert.match(values.metricsReporters, /^\w+:\{SHA\}\S{28}$/);
  });

  it("asks for the secret of a client that exists", async () => {
    assert.ok((await complete({}, "300000001")).asked.includes("argocdClientSecret"));
  });

  it("creates no value if any Secret of the key exists", async () => {
    const { values } = await complete({ hasSecret: async ({ namespace }) => namespace === "external-dns" });
    assert.deepEqual(["powerdnsApiKey" in values, "grafanaPassword" in values], [false, true]);
  });

  it("creates nothing if the cluster does not answer", async () => {
    const { results } = await complete({ hasSecret: () => Promise.reject(new Error("timeout")) });
    assert.deepEqual([...new Set(results.map(({ result }) => result))].sort(), ["entered", "missing"]);
  });

  it("reads pasted lines as one value, and does not show them", async () => {
    const [input, output] = [new PassThrough(), new PassThrough()];
    const answer = askSecret("key", input, output);
    input.write("first\rsecond\r");
    assert.equal(await answer, "first\nsecond");
    assert.doesNotMatch(String(output.read()), /first/);
  });
});
