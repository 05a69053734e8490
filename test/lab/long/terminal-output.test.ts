import assert from "node:assert/strict";
import type { LineResult } from "../../../src/cli/progress/display.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { silent, TestSite } from "../support/site.ts";

describe("the output for people", function () {
  this.timeout(900_000);
  let site: TestSite;
  let firstUp: string;
  before(async () => {
    site = new TestSite();
    const addons = { openebs: { settings: { defaultClass: true } }, seaweedfs: true };
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons }),
    );
    await site.deploy("shared");
    // Creates the stack and its secrets.
    await site.succeed("preview luna --only");
    const { code, output } = await pulumiCli(site, ["up", "--stack", "luna", "--skip-preview"]);
    assert.equal(code, 0, output);
    firstUp = output;
  });
  after(() => site.remove());

  it("a first `pulumi up` says what the nodes do, without the errors of requests", () => {
    assert.match(firstUp, /waiting for Talos: lunacp01 is \w+ing.*done: waiting for Talos/s);
    assert.doesNotMatch(firstUp, /rpc error|dial tcp|x509/);
  });

  it("a refused preview has no green tick, names its reason once, and suggests no up", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { suffixes: [23] } } }));
    const results: LineResult[] = [];
    const outcome = await site.run("preview luna --only", { ...silent, finish: (_, result) => results.push(result) });
    const text = renderOutcome(outcome, site.folder);
    assert.equal(outcome.ok, true, text);
    assert.deepEqual(results, [{ kind: "failed", text: "refused" }]);
    assert.match(text, /^luna: the change is refused/);
    assert.deepEqual(text.match(/^ +\w+(?=: .*seaweedfs)/gm), ["  refused"]);
    assert.match(text, /next steps:\n {2}resolve each refusal, then: .* preview luna --only.*\n$/);
  });
});
