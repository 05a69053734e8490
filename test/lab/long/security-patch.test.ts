import assert from "node:assert/strict";
import { join } from "node:path";
import { answerDecisions } from "../../support/decisions.ts";
import { followEdit } from "../../support/follow-edit.ts";
import { runInLab } from "../support/lab-command.ts";
import { TestSite } from "../support/site.ts";

describe("a security fault in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/nightly-drift-omits-security-faults");
  after(() => site.remove());
  const orrery = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runInLab(site.folder, line.split(" "));
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  };
  const fault = /image seaweedfs: version 4.18 allows the user of one bucket to read the other buckets; .*/;

  it("is refused until it is accepted, and then named by drift, status and the report", async () => {
    const { code, stdout, stderr } = await runInLab(site.folder, ["up", "x"]);
    assert.notEqual(code, 0);
    assert.deepEqual(answerDecisions(site.folder, stdout + stderr, "accept"), ["acceptRisks.CVE-2026-54917: true"]);
    await orrery("up x");
    assert.match(
      await orrery("drift --strict"),
      new RegExp(`Vulnerabilities and end of support:\n  x: ${fault.source}`),
    );
    assert.match(await orrery("status --strict"), fault);
    await orrery(`report --to ${join(site.folder, "report")}`);
    assert.match(site.read("report/index.html"), fault);
  });

  it("ends when the line of the warning is deployed, also with a digest", async () => {
    const digest = `@sha256:${"1".repeat(64)}`;
    const [warning] = fault.exec(await orrery("status x"));
    followEdit(site.folder, warning.replace(/" in /, `${digest}" in `));
    assert.match(await orrery("status x"), /version 4.18 .* not deployed yet/);
    assert.match(await orrery("up x"), /image seaweedfs: the upgrade from 4.18 to .* cannot be undone/);
    assert.match(JSON.stringify(site.world().parts.kubernetes), new RegExp(`seaweedfs:4\\.\\d+${digest}"`));
    assert.doesNotMatch(await orrery("status x"), /seaweedfs: version/);
  });
});
