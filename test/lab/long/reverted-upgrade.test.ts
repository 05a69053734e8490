import assert from "node:assert/strict";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { silent, TestSite } from "../support/site.ts";

const older = { talos: "v1.12.0", kubernetes: "1.34.1", cilium: "1.19.2" };

describe("an interrupted upgrade to a new patch version that the user reverts, in the lab", () => {
  const site = new TestSite();
  const nodes = ["lunacp01", "lunawk01"];

  async function publish(versions: object): Promise<void> {
    site.edit("shared", (config) => {
      config.releases = { stable: { ...older, ...versions, image: { source: "factory" }, bgpSpeaker: "none" } };
    });
    await site.succeed("up shared");
  }

  function versions() {
    const machines = Object.values(site.world().parts.talos?.machines ?? {});
    return nodes.map((name) => {
      const machine = machines.find(({ active }) => active?.nodeName === name);
      return [machine?.installed?.talosVersion, machine?.active?.kubeletVersion];
    });
  }

  before(async () => {
    site.edit("luna", (config) => {
      for (const name of Object.keys(config)) if (name !== "id" && name !== "release") delete config[name];
      const workers = { wk: { count: 1 } };
      Object.assign(config, { network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers });
    });
    await publish({});
    await site.succeed("up luna --only");
  });
  after(() => site.remove());

  const cases: [what: string, next: object, operation: string, mixed: string[][], plan: RegExp][] = [
    [
      "Talos",
      { talos: "v1.12.11" },
      "upgrade",
      [
        ["v1.12.11", "v1.34.1"],
        ["v1.12.0", "v1.34.1"],
      ],
      /Talos {8}v1\.12\.11 -> v1\.12\.0 {3}1 node reboots.*: lunacp01/,
    ],
    [
      "Kubernetes",
      { kubernetes: "1.34.13" },
      "upgrade-k8s",
      [
        ["v1.12.0", "v1.34.13"],
        ["v1.12.0", "v1.34.1"],
      ],
      /Kubernetes {3}1\.34\.13 -> 1\.34\.1 /,
    ],
  ];
  for (const [what, next, operation, mixed, plan] of cases) {
    it(`returns all nodes to the previous version of ${what}, even if that is interrupted too`, async () => {
      // The first node succeeds.
      const token = operation === "upgrade" ? undefined : "kubelet";
      const fault: FaultRule = { provider: "talosctl", operation, token, skip: 1, kind: "error" };
      await publish(next);
      assert.equal((await site.run("up luna --only", silent, { faults: [fault] })).ok, false);
      assert.deepEqual(versions(), mixed);
      await publish({});
      const again = { provider: "talosctl", operation, kind: "error" } as const;
      assert.equal((await site.run("up luna --only", silent, { faults: [again] })).ok, false);
      assert.deepEqual(versions(), mixed);
      assert.match((await site.succeed("preview luna --only")).luna?.upgrade ?? "", plan);
      const offline = { provider: "talosctl", operation: "version", kind: "error" } as const;
      assert.equal((await site.run("preview luna --only", silent, { faults: [offline] })).ok, true);
      await site.succeed("up luna --only");
      assert.deepEqual(versions(), Array(2).fill([older.talos, `v${older.kubernetes}`]));
      assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
    });
  }

  it("removes the taint that a run could not remove, although nothing else is left to do", async () => {
    const tainted = () =>
      Object.values(site.world().parts.kubernetes.clusters)
        .flatMap(({ objects }) => Object.values(objects))
        .filter(({ spec }) => spec?.taints?.some(({ key }) => key === "orrery/outdated"))
        .map(({ metadata }) => metadata.name);
    assert.deepEqual(tainted(), []);
    site.changeWorld(({ parts }) => {
      const [{ objects }] = Object.values(parts.kubernetes.clusters);
      objects["Node.//lunawk01"].spec.taints = [{ key: "orrery/outdated", effect: "PreferNoSchedule" }];
    });
    const { luna } = await site.succeed("preview luna --only --refresh");
    assert.match(
      luna.warnings.join("\n"),
      /an upgrade has left the taint orrery\/outdated on lunawk01: `up` removes it/,
    );
    assert.deepEqual(tainted(), ["lunawk01"]);
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(tainted(), []);
  });
});
