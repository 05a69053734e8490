import assert from "node:assert/strict";
import { differences } from "../../../../src/cli/summary/differences.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("differences between a cluster and its stack file", () => {
  const luna = testCluster({ id: 102, controlPlanes: { count: 1 }, workers: { wk: { count: 2, cores: 6 } } }, "luna");
  const { facts } = planCluster("luna", { shared: testShared(), clusters: { luna } });
  const node = (name: string, talos: string, kubelet: string, cpu: number, memoryMiB: number) => ({
    metadata: { name },
    status: {
      capacity: { cpu: String(cpu), memory: `${memoryMiB * 1024}Ki` },
      nodeInfo: { kubeletVersion: kubelet, osImage: `Talos (${talos})` },
    },
  });

  it("are old versions, and sizes that Proxmox VE does not disprove", () => {
    const [{ cores, memoryMiB } = assert.fail(), worker = assert.fail()] = facts.nodes.map(({ vm }) => vm);
    const items = [
      node("lunacp01", "v1.12.0", "v1.32.10", cores, memoryMiB - 200),
      node("lunawk01", "v1.11.5", "v1.32.10", 6, worker.memoryMiB / 2),
      node("lunawk02", "v1.11.5", "v1.32.10", 1, worker.memoryMiB + 200),
    ];
    const sizeWarnings = (config?: object) => {
      const stored = facts.nodes.map(({ name, vm }) => ({ name, size: vm && { ...vm, sockets: 1 }, config }));
      const [versions, ...others] = differences("luna", JSON.stringify({ items }), facts, stored);
      assert.equal(
        versions,
        "lunawk01, lunawk02: Talos v1.11.5, Kubernetes 1.32.10; release stable has Talos v1.12.0, Kubernetes 1.32.10",
      );
      return others;
    };
    assert.deepEqual(sizeWarnings(), [
      "lunawk01 runs with 4096 MiB of memory instead of 8192, and its VM cannot be read in Proxmox VE",
      "lunawk02 runs with 1 core instead of 6 and 8392 MiB of memory instead of 8192, and its VM cannot be read in Proxmox VE",
    ]);
    assert.deepEqual(sizeWarnings({ cores: 3, sockets: 2, memory: "current=8192" }), []);
    for (const config of [{ cores: 6, memory: "4096" }, { memory: "8192" }])
      assert.match(sizeWarnings(config)[0], /8192, because its VM was changed in Proxmox VE; .* up luna --refresh`$/);
  });
});
