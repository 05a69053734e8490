import assert from "node:assert/strict";
import { answerDecisions } from "../../support/decisions.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { TestSite } from "../support/site.ts";

describe("an open decision in `pulumi up --yes`", function () {
  this.bail(true);
  const site = new TestSite(["shared", "x"], "../test/lab/cases/merged-version-never-reaches-git");
  after(() => site.remove());
  const up = (...more: string[]) => pulumiCli(site, ["up", "--stack", "x", "--yes", ...more], { env: (lab) => lab });
  const printedOnce = ({ code, output }: Awaited<ReturnType<typeof up>>): void => {
    assert.notEqual(code, 0);
    assert.equal(output.match(/to accept the risk/g)?.length, 1, output);
    assert.doesNotMatch(output, /\n\s+at /);
  };
  let printed: string;

  it("ends the run in its preview, and is printed once", async () => {
    const machine = { patches: [{ cluster: { adminKubeconfig: { certLifetime: "24h" } } }] };
    site.edit("x", (config) => Object.assign(config, { machine, addons: {} }));
    await site.succeed("up shared");
    await withPlainStack(site.folder, "x", {}, async () => {});
    const result = await up();
    printedOnce(result);
    assert.match(result.output, /refused: x needs a decision before its next `up`; see the warning above/);
    assert.doesNotMatch(result.output, /Updating \(/);
    printed = result.output;
  });

  it("is printed once without a preview", async () => printedOnce(await up("--skip-preview")));

  it("deploys with the pasted lines", async () => {
    answerDecisions(site.folder, printed, "accept");
    const { code, output } = await up("--skip-preview");
    assert.equal(code, 0, output);
  });
});
