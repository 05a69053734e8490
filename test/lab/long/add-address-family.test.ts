import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../src/util/run-tool.ts";
import { caseFolder } from "../../unit/program/plan/cases.ts";
import { silent, TestSite } from "../support/site.ts";

describe("IPv6 for a running cluster in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());
  const setAddons = (addons: object) => site.edit("x", (config) => Object.assign(config, { addons }));
  const kubectl = (...args: string[]) =>
    site.withEngine("x", async () => {
      const kubeconfig = join(site.folder, ".orrery/lab/x/kubeconfig");
      const { code, stderr } = await run("kubectl", ["--kubeconfig", kubeconfig, ...args]);
      assert.equal(code, 0, stderr);
    });

  it("is refused in one step", async () => {
    cpSync(caseFolder("add-ipv6"), site.folder, { recursive: true });
    await site.succeed("up x");
    cpSync(join(site.folder, "next.yaml"), join(site.folder, "Pulumi.x.yaml"));
    const mark = site.mark();
    await assert.rejects(site.succeed("up x --only"), /podSubnets: Cilium cannot start on xcp01, xwk01/);
    assert.deepEqual(site.recordsSince(mark), []);
  });

  it("works with the steps of the manual", async () => {
    setAddons({ cilium: { values: { ipv6: { enabled: false } } } });
    await site.succeed("up x --only");
    for (const node of ["xwk01", "xcp01"]) {
      await kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data");
      await kubectl("delete", "node", node);
      const mark = site.mark();
      const { ok, stacks } = await site.run("up x --only --refresh", silent, { skipUpToDate: true });
      assert.ok(ok, JSON.stringify(stacks));
      assert.deepEqual(
        site.recordsSince(mark, "node.register").map(({ subject }) => subject),
        [node],
      );
    }
    setAddons({});
    const { x } = await site.succeed("up x --only");
    assert.doesNotMatch(x?.warnings.join() ?? "", /Cilium cannot start/);
  });
});
