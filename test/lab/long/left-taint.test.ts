import assert from "node:assert/strict";
import { join } from "node:path";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { setTalos, siteBeforeUpgrade } from "../support/common-sites.ts";
import { silent } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

describe("a taint that an upgrade by Orrery 1.3 has left, in the lab", () => {
  const site = siteBeforeUpgrade();
  const patch = { provider: "kubectl", operation: "patch" };
  const up = (...faults: FaultRule[]) => site.run("up luna --only", silent, { skipUpToDate: true, faults });

  async function kubectl(command: string): Promise<string> {
    const files = { kubeconfig: site.read(".orrery/lab/luna/kubeconfig") };
    const call = { args: `--kubeconfig kubeconfig ${command}`.split(" "), files, env: {} };
    const { code, stdout, stderr } = await callInFolder(join(site.folder, ".orrery/lab"), "kubectl", call);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function isTainted(): Promise<boolean> {
    return (await kubectl("get nodes -o json")).includes("orrery/outdated");
  }

  before(async () => {
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("fails the run if it cannot be removed, so that the next `up` does not skip the stack", async () => {
    const taints = [{ key: "orrery/outdated", effect: "PreferNoSchedule" }];
    await kubectl(`patch node lunawk01 --type merge --patch ${JSON.stringify({ spec: { taints } })}`);
    setTalos(site, "v1.14.1");
    await site.succeed("up shared");
    const { stacks } = await up({ ...patch, argument: '"taints":[]', kind: "error" });
    assert.match(JSON.stringify(stacks.map(({ failure }) => failure)), /cannot remove the taint orrery\/outdated/);
    // A run that cannot read the nodes must not let the next one skip the stack.
    const fault = { provider: "kubectl", operation: "get", argument: "nodes", kind: "error" };
    assert.ok((await expecting(/API does not answer/, () => up(fault))).ok);
    assert.ok(await isTainted());
    assert.ok((await up()).ok);
    assert.equal(await isTainted(), false);
  });
});
