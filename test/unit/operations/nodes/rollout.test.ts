import assert from "node:assert/strict";
import type { Deployed, NodePlan } from "../../../../src/model/facts.ts";
import {
  controlPlanePredecessors,
  rolloutPredecessors,
  rolloutWaves,
} from "../../../../src/operations/nodes/rollout.ts";
import { describeReboots } from "../../../../src/operations/upgrade/upgrade-preview.ts";

describe("the order of a rollout", () => {
  const controlPlanes = ["cp01", "cp02", "cp03"];
  const workers = ["wk01", "wk02", "wk03", "wk04"];
  const node = (name: string, host?: string): NodePlan =>
    ({
      name,
      role: name.startsWith("cp") ? "controlplane" : "worker",
      pool: name.slice(0, 2),
      settings: {},
      ...(host ? { vm: { host } } : {}),
    }) as unknown as NodePlan;
  /** Creates workers that are spread over hosts. */
  const spread = (count: number, hosts: number, pool = "wk") =>
    Array.from({ length: count }, (_, index) => node(`${pool}${index + 1}`, `pve${(index % hosts) + 1}`));
  const namesOf = (waves: NodePlan[][]) => waves.map((wave) => wave.map(({ name }) => name).join(" "));

  const waves: [what: string, nodes: NodePlan[], workersAtOnce: number | undefined, waves: string[]][] = [
    [
      "one node at a time in a small cluster",
      [...controlPlanes, ...workers].map((name) => node(name, "pve1")),
      undefined,
      [...controlPlanes, ...workers],
    ],
    [
      "as many workers as the stack file sets, on the same host first",
      [node("cp01"), ...spread(5, 2)],
      2,
      ["cp01", "wk1 wk3", "wk2 wk4", "wk5"],
    ],
    [
      "a tenth of the workers, on one host",
      spread(15, 3),
      undefined,
      ["wk1 wk4", "wk2 wk5", "wk3 wk6", "wk7 wk10", "wk8 wk11", "wk9 wk12", "wk13", "wk14", "wk15"],
    ],
    ["bare-metal machines one at a time", spread(15, 15), undefined, spread(15, 15).map(({ name }) => name)],
    [
      "at most half of a pool and of a host",
      [...spread(3, 1, "gp"), ...spread(12, 6)],
      undefined,
      ["gp1 wk1", "gp2 wk7", "gp3", "wk2", "wk3", "wk4", "wk5", "wk6", "wk8", "wk9", "wk10", "wk11", "wk12"],
    ],
  ];
  for (const [what, nodes, workersAtOnce, expected] of waves) {
    it(`changes ${what}`, () => assert.deepEqual(namesOf(rolloutWaves(nodes, workersAtOnce)), expected));
  }

  it("is described with the nodes that reboot together", () => {
    assert.equal(
      describeReboots([["cp01"], ["wk01", "wk04"], ["wk02"]]),
      "4 nodes reboot, one control plane at a time, then up to 2 workers at a time: cp01, wk01 + wk04, wk02",
    );
    assert.equal(
      describeReboots([["cp01"]]),
      "1 node reboots, one control plane at a time, then 1 worker at a time: cp01",
    );
  });

  const table: [string, string[], number, Record<string, string>][] = [
    [
      "changes running control plane nodes one at a time, then workers",
      [...controlPlanes, ...workers],
      1,
      { cp02: "cp01", cp03: "cp02", wk01: "cp01 cp02 cp03", wk02: "wk01", wk03: "wk02", wk04: "wk03" },
    ],
    [
      "waits for the whole wave before",
      [...controlPlanes, ...workers],
      2,
      {
        cp02: "cp01",
        cp03: "cp02",
        wk01: "cp01 cp02 cp03",
        wk02: "cp01 cp02 cp03",
        wk03: "wk01 wk02",
        wk04: "wk01 wk02",
      },
    ],
    ["configures the nodes of a new cluster together", [], 1, {}],
    [
      "lets only new control plane nodes wait",
      ["cp01", "wk01", "wk03"],
      1,
      { cp02: "cp01", cp03: "cp02", wk01: "cp01 cp02 cp03", wk03: "wk01" },
    ],
  ];
  it("changes the holder of the VIP after the other running control planes, and before new ones join", () => {
    const deployed = {
      nodes: new Map(["cp01", "cp02"].map((name) => [name, { address: "10.0.0.1" }])),
    } as unknown as Deployed;
    const found = controlPlanePredecessors(
      controlPlanes.map((name) => node(name)),
      deployed,
      "cp01",
    );
    assert.deepEqual(Object.fromEntries(found), { cp02: [], cp01: ["cp02"], cp03: ["cp01"] });
  });

  for (const [what, configured, workersAtOnce, expected] of table) {
    it(what, () => {
      const deployed = {
        nodes: new Map(configured.map((name) => [name, { address: "10.0.0.1" }])),
      } as unknown as Deployed;
      const nodes = [...controlPlanes, ...workers].map((name) => node(name));
      const found = [
        ...controlPlanePredecessors(nodes, deployed),
        ...rolloutPredecessors(rolloutWaves(nodes, workersAtOnce), deployed),
      ]
        .map(([name, before]) => [name, before.join(" ")])
        .filter(([, before]) => before);
      assert.deepEqual(Object.fromEntries(found), expected);
    });
  }
});
