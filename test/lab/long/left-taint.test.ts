import assert from "node:assert/strict";
import { join } from "node:path";
import { callInFolder } from "../../../lab/tools/folder.ts";
import type { FaultRule } from "../../../lab/world/faults.ts";
import { silent, TestSite } from "../support/site.ts";

describe("a taint that an upgrade by Orrery 1.3 has left, in the lab", () => {
  const site = new TestSite();
  const patch = { provider: "kubectl", operation: "patch" };
  const up = (...faults: FaultRule[]) => site.run("up luna --only", silent, { skipUpToDate: true, faults });

  async function publish(talos: string): Promise<void> {
    site.edit("shared", (config) => {
      config.releases = { stable: { talos, kubernetes: "1.34.1", cilium: "1.19.11", image: { source: "factory" } } };
    });
    await site.succeed("up shared");
  }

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
    const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } };
    site.edit("luna", (config) => void Object.assign(config, nodes, { addons: {} }));
    await publish("v1.13.8");
    await site.succeed("up luna --only");
  });
  after(() => site.remove());

  it("fails the run if it cannot be removed, so that the next `up` does not skip the stack", async () => {
    const taints = [{ key: "orrery/outdated", effect: "PreferNoSchedule" }];
    await kubectl(`patch node lunawk01 --type merge --patch ${JSON.stringify({ spec: { taints } })}`);
    await publish("v1.13.9");
    const { stacks } = await up({ ...patch, argument: '"taints":[]', kind: "error" });
    assert.match(JSON.stringify(stacks.map(({ failure }) => failure)), /cannot remove the taint orrery\/outdated/);
    // A run that cannot read the nodes must not let the next one skip the stack.
    assert.ok((await up({ provider: "kubectl", operation: "get", argument: "nodes", kind: "error" })).ok);
    assert.ok(await isTainted());
    assert.ok((await up()).ok);
    assert.equal(await isTainted(), false);
  });
});
