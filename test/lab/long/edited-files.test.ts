import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { copyStackFiles } from "../../../src/cli/engine/work-copy.ts";
import type { Display } from "../../../src/cli/progress/display.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { silent, TestSite } from "../support/site.ts";

describe("stack files that are edited during a run in the lab", () => {
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  /** Calls back after the preview, before the deployment. */
  function beforeDeploying(work: () => void): Display {
    return { ...silent, phase: (_, phase) => void (phase === "deploying" && work()) };
  }

  it("are not deployed by it, even if another run uses them", async () => {
    const display = beforeDeploying(() => {
      site.addCandidate();
      copyStackFiles(foldersOf(site.folder, true), true);
    });
    await site.succeed("up shared", display);
    assert.doesNotMatch(site.read(".orrery/lab/state/.pulumi/stacks/orrery/shared.json"), /candidate/);
  });

  it("are deployed by the next one, even if only a secret has changed", async () => {
    const file = join(site.folder, "Pulumi.shared.yaml");
    const display = beforeDeploying(() => appendFileSync(file, "  orrery:password: { secure: v1:abc }\n"));
    await site.run("up shared", display, { skipUpToDate: true });
    const { stacks } = await site.run("preview shared", silent, { skipUpToDate: true });
    assert.equal(stacks[0]?.upToDate, undefined);
  });
});
