import assert from "node:assert/strict";
import { parse } from "yaml";
import { ConfigError } from "../../../src/config/problems.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("destroying a cluster in the lab", () => {
  const site = new TestSite();
  before(async () => {
    site.edit("luna", (config) => {
      Object.assign(config, {
        controlPlanes: { count: 1 },
        workers: { wk: { count: 1 } },
        addons: { "cert-manager": true },
      });
    });
    await site.deploy("shared");
  });
  after(() => site.remove());

  async function destroy(): Promise<void> {
    const errors = await withPulumi(site, "luna", (stack, options) => stack.destroy({ ...options, runProgram: true }));
    assert.deepEqual(errors, []);
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
  }

  it("deletes the rest of a first up that failed before the bootstrap", async () => {
    const faults: FaultRule[] = [{ provider: "command", operation: "create", kind: "error" }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.equal(Object.keys(site.world().parts.proxmox?.vms ?? {}).length, 2);
    await destroy();
  });

  it("deletes a cluster whose stack file has a node that was never deployed", async () => {
    await site.succeed("up luna --only");
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 2 } } }));
    await destroy();
  });

  it("changes nothing while another VM has the ID of a lost node", async () => {
    await site.succeed("up luna --only");
    site.changeWorld(({ parts }) => {
      const vm = parts.proxmox?.vms[102022];
      assert.ok(vm);
      Object.assign(vm, { config: { name: "web" }, identity: { uuid: crypto.randomUUID() } });
    });
    const mark = site.mark();
    const refusal = /the VM ID of lunawk02 is now used by the VM .?"web.?"/;
    const errors = await withPulumi(site, "luna", (stack, options) => stack.destroy({ ...options, runProgram: true }));
    assert.deepEqual(site.recordsSince(mark, "vm.delete"), []);
    assert.match(errors.join("\n"), refusal);
    await assert.rejects(site.succeed("up luna --only"), refusal);
    site.changeWorld(({ parts }) => delete parts.proxmox?.vms[102022]);
    await destroy();
  });

  for (const kubernetes of ["1.35.13", "1.36.3"])
    it(`deletes a cluster after a reverted upgrade to Kubernetes ${kubernetes}, without changing its nodes`, async () => {
      const { releases } = parse(site.read("Pulumi.shared.yaml")).config["orrery:shared"];
      const publish = async (versions: object) => {
        site.edit("shared", (config) => {
          config.releases = { ...releases, stable: { ...releases.stable, ...versions } };
        });
        await site.succeed("up shared");
      };
      await site.succeed("up luna --only");
      await publish({ kubernetes });
      const faults: FaultRule[] = [
        { provider: "talosctl", operation: "upgrade-k8s", token: "kubelet", skip: 1, kind: "error" },
      ];
      assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
      await publish({});
      const mark = site.mark();
      await destroy();
      assert.deepEqual(site.recordsSince(mark, "kubernetes.upgrade"), []);
    });

  it("deletes a cluster that has lost its data", async () => {
    await site.succeed("up luna --only");
    site.changeWorld(({ parts }) => {
      const machine = parts.talos?.machines["vm/102011"];
      assert.ok(machine);
      const { hardware, boots, phaseSinceMs } = machine;
      const empty = { hardware, boots, phaseSinceMs, bootFinished: false, ready: false };
      Object.assign(parts.talos?.machines ?? {}, { "vm/102011": { ...empty, phase: "maintenance" } });
    });
    const [luna] = (await site.run("up luna --only")).stacks;
    assert.match(luna?.failure?.causes[0]?.message ?? "", /cluster luna has lost its data/);
    site.edit("luna", (config) => Object.assign(config, { workers: {} }));
    await destroy();
  });

  it("resets bare-metal machines, so that they can be installed again", async () => {
    const machine = { installDisk: "/dev/nvme0n1" };
    site.edit("luna", (config) =>
      Object.assign(config, {
        controlPlanes: { count: 0 },
        workers: {},
        metal: [
          { ...machine, role: "controlplane", suffix: 11 },
          { ...machine, role: "worker", suffix: 21 },
        ],
      }),
    );
    await site.succeed("up luna --only");
    await destroy();
    await site.succeed("up luna --only");
  });

  it("deletes a cluster whose stack file is invalid with the Orrery CLI, but not the stack shared", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: "none" }));
    await assert.rejects(site.run("destroy luna shared --yes"), ConfigError);
    const { luna } = await site.succeed("destroy luna --yes");
    assert.deepEqual(luna?.warnings, ["the stack files are invalid or missing, so those of the last run were used"]);
    assert.equal(luna.result, "destroyed");
  });
});
