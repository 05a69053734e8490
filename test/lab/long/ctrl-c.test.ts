import assert from "node:assert/strict";
import { oneNodeSite } from "../support/common-sites.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";

describe("Ctrl-C in plain `pulumi up`", () => {
  const site = oneNodeSite();
  after(() => site.remove());

  it("ends a gate that waits with one message, and the next `up` continues", async () => {
    await site.deploy("luna");
    site.edit("luna", (config) => {
      const extraArgs = { "oidc-issuer-url": "http://login.example.net" };
      config.machine = { patches: [{ cluster: { apiServer: { extraArgs } } }] };
      config.rollout = { healthTimeoutSeconds: 3600 };
    });
    const { code, diagnostics } = await pulumiCli(site, ["up", "--stack", "luna", "--skip-preview"], {
      env: () => ({ ORRERY_POLL_INTERVAL_MS: "500" }),
      interruptAt: /waiting for lunacp01/,
    });
    assert.notEqual(code, 0);
    assert.deepEqual(diagnostics.match(/error: (?!update failed).*/g), [
      'error: after hook "luna-healthy" failed: interrupted; run the same command again to continue',
    ]);

    site.edit("luna", (config) => delete config.machine);
    await site.succeed("up luna --only");
  });
});
