import assert from "node:assert/strict";
import type { Display } from "../../../src/cli/progress/display.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { type Mishaps, silent, TestSite } from "../support/site.ts";

describe("a failed function of a provider in the lab", () => {
  const site = new TestSite();
  const failing = (token: string): FaultRule[] => [
    { provider: "talos", operation: "invoke", token, kind: "error", message: "lookup failed" },
  ];
  before(async () => {
    // The last version whose configurations the provider generates.
    site.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, { talos: "v1.13.9" }));
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} });
    });
    await site.deploy("shared");
  });
  after(() => site.remove());

  async function expectFailure(line: string, token: string): Promise<void> {
    const { stacks } = await site.run(line, undefined, { faults: failing(token) });
    const messages = stacks[0]?.failure?.causes.map(({ message }) => message) ?? [];
    assert.equal(messages.length, 1, messages.join("\n"));
    assert.match(messages[0] ?? "", /^[^\n]*getConfiguration[^\n]*lookup failed$/);
  }

  it("ends the first up with one message", async () => {
    await expectFailure("up luna --only", "machine/getConfiguration");
    await site.succeed("up luna --only");
  });

  it("ends a preview with one message", () => expectFailure("preview luna --only", "machine/getConfiguration"));

  it("ends a plain `pulumi up` with one message, and deletes nothing", async () => {
    const faults = failing("/getConfiguration");
    const mark = site.mark();
    const { code, diagnostics } = await pulumiCli(site, ["up", "--stack", "luna", "--skip-preview"], { faults });
    assert.notEqual(code, 0);
    assert.equal(diagnostics.match(/error: .*lookup failed/g)?.length, 1, diagnostics);
    assert.doesNotMatch(diagnostics, /\n\s+at /);
    assert.deepEqual(site.recordsSince(mark, "vm.delete"), []);
  });

  it("is not how Ctrl-C during a waiting hook is reported", async () => {
    site.changeWorld(({ parts }) =>
      Object.assign(parts.talos?.machines["vm/102021"] ?? {}, { phase: "booting", ready: false }),
    );
    site.edit("luna", (config) =>
      Object.assign(config, { nodes: { sysctls: { "vm.swappiness": "1" } }, rollout: { healthTimeoutSeconds: 300 } }),
    );
    const interrupt = new AbortController();
    let watch: NodeJS.Timeout | undefined;
    const display: Display = {
      ...silent,
      phase(_, phase, view) {
        if (phase !== "deploying") return;
        watch = setInterval(() => {
          if (JSON.stringify(view()).includes("lunacp01")) interrupt.abort(new Error("interrupted"));
        }, 500);
      },
    };
    const stop = { run: interrupt.signal, engine: interrupt.signal };
    const { stacks } = await site.run("up luna --only", display, { stop, previewFirst: false } as Mishaps);
    clearInterval(watch);
    const { failure } = stacks[0] ?? {};
    assert.equal(failure?.interrupted, true);
    assert.doesNotMatch(JSON.stringify(failure), /rpc error|grpc/i);
    assert.match(failure.next, /up luna --only \(continues from here\)$/);
  });
});
