import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openContents } from "../../../../src/lab/talos/contents.ts";
import { generateSecrets } from "../../../../src/lab/talos/generate.ts";
import { nodeConfiguration } from "../../../../src/talos/config/node-configuration.ts";
import type { Generation } from "../../../../src/talos/config/talosctl-generate.ts";

describe("a configuration that talosctl cannot generate", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  const environment = { ...process.env };
  const generation: Generation = {
    ...{ cluster: "sol", endpoint: "https://10.0.0.1:6443", role: "worker" },
    ...{ talos: "v1.14.1", format: "v1.14", kubernetes: "1.35.12" },
  };
  afterEach(() => {
    if (environment.ORRERY_TOOLS === undefined) delete process.env.ORRERY_TOOLS;
    Object.assign(process.env, environment);
  });
  after(() => rmSync(folder, { recursive: true }));

  it("names the command that installs a missing one", async () => {
    Object.assign(process.env, { ORRERY_TOOLS: folder, PATH: folder });
    await assert.rejects(nodeConfiguration(generation, {}, []), {
      message:
        /^cannot generate the machine configurations of sol: talosctl v1\.14\.1 is not installed; run `.*setup`$/,
    });
  });

  it("is reported without the value of a secret key", async () => {
    const secrets = await generateSecrets(openContents(folder));
    const patches = [
      "machine: { kubelet: { clusterDNS: canary-123 } }",
      "machine: { network: { nameservers: [canary-123] } }",
      "{ apiVersion: v1alpha1, kind: KmsgLogConfig, name: x, url: '://canary-123' }",
    ];
    for (const patch of patches) {
      await assert.rejects(nodeConfiguration(generation, secrets, [patch]), ({ message }: Error) => {
        assert.match(message, /^cannot generate the machine configurations of sol: \w/);
        assert.doesNotMatch(message, /canary/);
        return true;
      });
    }
  });
});
