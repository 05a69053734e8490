import assert from "node:assert/strict";
import { readDetails } from "../../../../src/features/import/operations/running-node.ts";
import { configurationProblem } from "../../../../src/operations/configuration/configuration-problem.ts";
import { findWaiting, hasLeftMaintenance } from "../../../../src/operations/observed/find-machine.ts";
import { ToolError } from "../../../../src/util/run-tool.ts";
import { table } from "../../../support/tables.ts";

const node = { name: "box", address: "10.0.0.21", maintenanceAddress: "10.0.0.121", role: "worker" };
const failures = { closed: "connect: connection refused", silent: "connect: no route to host" };

describe("the machine of a node", () => {
  table(
    "gets its first configuration at its own address",
    ({ own, maintenance = "silent", ...more }) => {
      const machineStatus = async ({ address }) => {
        const stage = address === node.address ? own : maintenance;
        if (stage in failures) throw new ToolError("", { code: 1, stdout: "", stderr: failures[stage] });
        return { stage };
      };
      const talosctl = { machineStatus, maintenanceStatus: machineStatus };
      return hasLeftMaintenance({ ...node, isRecorded: false, ...more }, { talosctl });
    },
    [
      ["if it runs there", { own: "running", isRecorded: true }, true],
      ["if it installs Talos there", { own: "installing" }, true],
      ["not if a recorded installation can still fail", { own: "installing", isRecorded: true }, false],
      ["not during a reset", { own: "resetting" }, false],
      ["not if nothing answers", { own: "silent" }, false],
      ["if it is a worker that waits for its certificate", { own: "closed" }, true],
      ["not if a machine is in maintenance mode", { own: "closed", maintenance: "maintenance" }, false],
      ["not if it is a control plane node", { own: "closed", role: "controlplane" }, false],
      ["not if the state has that worker", { own: "closed", isRecorded: true }, false],
    ],
  );

  it("is not taken for absent if it waits, but does not report its MAC addresses", async () => {
    const machineStatus = async () => ({ stage: "maintenance" });
    const talosctl = { machineStatus, maintenanceStatus: machineStatus, links: async () => assert.fail("timeout") };
    await assert.rejects(findWaiting({ ...node, macAddresses: ["02:00:00:00:00:01"] }, { talosctl }), /timeout/);
  });

  it("gets no changed configuration if it is another node", async () => {
    const named = (hostname: string) => JSON.stringify({ machine: { network: { hostname } } });
    const problem = await configurationProblem(node, named("db"), named("box"), { nodes: [node, { name: "db" }] }, {});
    assert.equal(problem, "the machine at 10.0.0.21 is the node db; give that node its own address first");
  });

  const link = "/dev/disk/by-id/ata-1";
  const system = { dev_path: "/dev/sdb", transport: "sata", symlinks: [link] };
  const other = { dev_path: "/dev/sda", transport: "sata", symlinks: ["/dev/disk/by-id/ata-2"] };
  table(
    "is imported with the system disk",
    async (disks) => {
      const resources = { systemdisk: [{ devPath: "/dev/sdb" }], disks };
      const call = async (_, [, type]) => ({
        stdout: (resources[type] ?? []).map((spec) => JSON.stringify({ metadata: {}, spec }, null, 4)).join("\n"),
      });
      return (await readDetails({ call }, node, [])).systemDisk;
    },
    [
      ["by its link, if there is another disk", [other, system], link],
      ["by its name, if it is the only one", [{ ...other, cdrom: true }, system], "/dev/sdb"],
      ["by its name, if it has no link", [other, { ...system, symlinks: [] }], "/dev/sdb"],
    ],
  );
});
