import assert from "node:assert/strict";
import { join } from "node:path";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { withPulumi } from "../support/automation.ts";
import { changed } from "../support/judge.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("`pulumi preview --save-plan`, followed by `pulumi up --plan`", () => {
  const site = new TestSite();
  const plan = join(site.folder, "plan.json");
  const set = (settings) => site.edit("luna", (config) => Object.assign(config, settings));
  const deploy = async (name) => {
    const errors = await withPulumi(site, name, async (stack, options) => {
      await stack.preview({ ...options, plan });
      await stack.up({ ...options, plan });
    });
    assert.deepEqual(errors, []);
  };
  before(() => set({ controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }));
  after(() => {
    site.remove();
  });

  for (const title of ["creates a site", "deploys no change"]) {
    it(title, async () => {
      await deploy("shared");
      await deploy("luna");
    });
  }

  it("adds control planes, a patch and an add-on", async () => {
    const patches = [{ machine: { env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } } }];
    set({ controlPlanes: { count: 3 }, machine: { patches }, addons: { "cert-manager": true } });
    await deploy("luna");
  });

  it("repairs a node, with the resource that the preview has announced", async () => {
    const options = { display: () => silent, stop: neverStopped, faults: [{ operation: "uncordon", kind: "error" }] };
    for (const operation of ["create", "update"]) {
      await rebootNodes({ cluster: "luna", nodes: ["lunawk01"], lab: true, folder: site.folder }, options, () => {});
      assert.deepEqual(changed((await site.succeed("preview luna --only")).luna, operation), ["Command luna-repairs"]);
      const mark = site.mark();
      await deploy("luna");
      assert.equal(site.recordsSince(mark, "node.uncordon").length, 1);
    }
  });

  it("adds and upgrades a bare-metal node, whose installers get digests", async () => {
    const node = { role: "worker", suffix: 31, maintenanceAddress: "10.102.0.131", installDisk: "/dev/nvme0n1" };
    set({ metal: [node] });
    await deploy("luna");
    site.edit("shared", ({ releases }) => {
      for (const release of Object.values(releases)) release.extensions.push("siderolabs/iscsi-tools");
    });
    await deploy("shared");
    await deploy("luna");
    await deploy("luna");
  });

  it("upgrades Kubernetes, and removes a node", async () => {
    site.edit("shared", ({ releases }) => {
      for (const release of Object.values(releases)) {
        release.kubernetes = release.kubernetes.replace(/\d+$/, (patch) => Number(patch) + 1);
      }
    });
    set({ workers: {} });
    await deploy("shared");
    await deploy("luna");
  });
});
