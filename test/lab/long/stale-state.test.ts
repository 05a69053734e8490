/** The recovery file shows that another machine has deployed since a state was copied. */
import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { oneNodeSite } from "../support/common-sites.ts";
import { keepCheckpoints } from "../support/kill-engine.ts";
import { runInLab } from "../support/lab-command.ts";
import { startVms, stopVms, withLab } from "../support/outside-pulumi.ts";
import { addBucket } from "../support/recovery-site.ts";

describe("an older copy of a state", function () {
  this.timeout(900_000);
  keepCheckpoints();
  const site = oneNodeSite();
  const refusal = /the state of stack shared lacks changes that the latest recovery file has/;
  const plainUp = "exec pulumi up --yes --skip-preview -s shared";
  let [key, file, copy, current] = ["", "", "", ""];

  async function orrery(expected: number, line: string): Promise<string> {
    const { code, stdout, stderr } = await runInLab(site.folder, line.split(" "));
    assert.equal(Math.min(code, 1), expected, stdout + stderr);
    return stdout + stderr;
  }

  const unrelatedFiles = () => globSync("**/*-unrelated*", { cwd: join(site.folder, ".orrery/lab/buckets") });

  before(async () => {
    key = await addBucket(site);
    // The folder only has stack files.
    rmSync(join(site.folder, "Pulumi.yaml"));
    await orrery(0, "up shared --yes");
    [file = ""] = globSync(join(site.folder, ".orrery/lab/*/.pulumi/stacks/*/shared.json"));
    copy = readFileSync(file, "utf8");
    await orrery(0, plainUp);
  });
  beforeEach(() => writeFileSync(file, copy));
  after(() => site.remove());

  it("is refused unchanged, until the user accepts it", async () => {
    assert.match(await orrery(1, `${plainUp} --refresh`), refusal);
    const output = await orrery(1, "up shared --yes --refresh");
    assert.match(output, refusal);
    assert.match(output, /backup --accept-states/);
    assert.equal(readFileSync(file, "utf8"), copy);
    await orrery(0, "backup --accept-states");
    await orrery(0, "up shared --yes --refresh");
  });

  it("stays refused after plain Pulumi has dated it, until the saved state is back", async () => {
    assert.match(await orrery(1, plainUp), refusal);
    assert.match(await orrery(1, plainUp), refusal);
    await orrery(0, "exec pulumi refresh --yes --skip-preview -s shared");
    assert.match(await orrery(1, "up shared --yes"), /lacks changes .*recover --state-only/);
    assert.deepEqual(unrelatedFiles(), []);
    assert.doesNotMatch(await orrery(0, `recover --state-only --key ${key} --yes`), /has changed since|newer recovery/);
    await orrery(0, "up shared --yes --refresh");
  });

  it("gets no recovery file if the other stacks of the `up` have no changes", async () => {
    await orrery(0, "backup --accept-states");
    await orrery(0, "up luna --yes");
    const own = file.replace("shared.json", "luna.json");
    const older = readFileSync(own, "utf8");
    await orrery(0, "up luna --yes --refresh");
    current = readFileSync(own, "utf8");
    writeFileSync(own, older);
    assert.match(await orrery(1, "up luna --yes --refresh"), /the state of stack luna lacks changes/);
    assert.deepEqual(unrelatedFiles(), []);
  });

  it("of a cluster changes no node while Kubernetes is down", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    const mark = site.mark();
    for (const line of [`restore luna --from latest --key ${key}`, "reboot luna lunacp01 --yes", "destroy luna --yes"])
      assert.match(await orrery(1, line), /the state of stack luna lacks changes/);
    assert.deepEqual(site.recordsSince(mark, "vm.delete"), []);
    await withLab(site, ({ env }) => startVms(env, ["lunacp01"]));
    await site.pass(300);
  });

  it("of a cluster is refused by plain Pulumi, and does not lock out the current state", async () => {
    const up = plainUp.replace("shared", "luna");
    assert.match(await orrery(1, up), /the state of stack luna lacks changes/);
    writeFileSync(file.replace("shared.json", "luna.json"), current);
    await orrery(0, "up luna --only --yes");
  });
});
