import assert from "node:assert/strict";
import type { Measurement } from "../../../tools/bench/measure.ts";
import { comparisonTable, linesOf } from "../../../tools/bench/report.ts";
import { upgradeTime } from "../../../tools/bench/upgrade.ts";

const cost = (ms: number, engines = 0) => ({
  wallMs: ms,
  cpuMs: ms,
  stackMs: ms,
  peakMiB: 500,
  unchangedResources: 0,
  engines,
});
const at = (clusters: number, nodesPerCluster: number, rest: Partial<Measurement>): Measurement => ({
  ...{ clusters, nodesPerCluster, up: cost(1000), skipped: cost(1000), floorMs: 0 },
  ...{ stateBytes: 0, resources: 0, downloads: 1, images: 1, ...rest },
});
const results = (lines: ReturnType<typeof linesOf>) =>
  lines.map(({ what, measured, isMet }) => [what, measured, isMet]);

describe("the report of the benchmark", () => {
  it("compares clusters of several sizes with the aims", () => {
    const upgrade = { totalMs: 15_000, leastMs: 10_000, safetyMs: 3000 };
    const small = at(1, 6, { resources: 30, preview: cost(1000), floorMs: 500, stateBytes: 200_000, upgrade });
    const large = at(1, 60, {
      resources: 130,
      preview: cost(2500),
      floorMs: 1500,
      stateBytes: 1_604_000,
      up: cost(9000),
    });
    assert.deepEqual(results(linesOf({ nodes: [small, large], clusters: [] })), [
      ["upgrade of 6 nodes, in the lab's time", "1.50 times (15.0 s, 10.0 s)", false],
      ["safety waits in that upgrade", "3.0 s", undefined],
      ["requests and polls in that upgrade", "2.0 s", undefined],
      ["each further resource in a preview", "1.50 times (15.0 ms, 10.0 ms)", true],
      ["state for each further node", "26.0 kB", false],
      ["time for the first `up` of 60 nodes", "9.00 times (9.0 s, 1.0 s)", true],
      ["memory for the first `up` of 60 nodes", "1.00 times (524 MB, 524 MB)", true],
    ]);
  });

  it("compares a plain preview with an empty program, the plugins and the tools", () => {
    const program = { engine: 1000, node: 3000, plugins: 600, tools: 200 };
    const empty = { engine: 700, node: 1500, plugins: 100, tools: 0 };
    const plainPreview = { nodes: 5, program, empty, hasOfficialHost: true };
    assert.deepEqual(results(linesOf({ nodes: [], clusters: [], plainPreview })), [
      ["plain `pulumi preview` of 5 nodes, in CPU time", "1.60 times (4.8 s, 3.0 s)", false],
    ]);
  });

  it("tells a slower command from noise, by the ratios of single runs", () => {
    const times = (...all) => all.map((cpuMs) => ({ wallMs: 1000, cpuMs }));
    const baseline = times(1000, 2000, 1000);
    const commands = [
      { what: "same", own: times(1000, 2100, 1300), baseline },
      { what: "noisy", own: times(1000, 2400, 1300), baseline },
      { what: "slower", own: times(1150, 2400, 1300), baseline },
    ];
    assert.deepEqual(comparisonTable({ baselineVersion: "1.4.0", commands }).split("\n").slice(2), [
      "| same | 1.0 s | 1.00 (1.00 to 1.00) | 1.3 s | 1.05 (1.00 to 1.30) | met |",
      "| noisy | 1.0 s | 1.00 (1.00 to 1.00) | 1.3 s | 1.20 (1.00 to 1.30) | within the noise |",
      "| slower | 1.0 s | 1.00 (1.00 to 1.00) | 1.3 s | 1.20 (1.15 to 1.30) | missed |",
    ]);
  });

  it("only counts the part of a safety wait that makes an upgrade longer", () => {
    const seconds = {
      "leader.evicted": 1,
      "node.pull": 20,
      "node.upgrade": 55,
      "node.cordon": 60,
      "node.ready": 100,
      "node.uncordon": 112,
      "node.configure": 115,
    };
    const records = Object.entries(seconds).map(([kind, at]) => ({ kind, subject: "lunacp01", atMs: at * 1000 }));
    assert.deepEqual(upgradeTime(records), { totalMs: 115_000, leastMs: 75_000, safetyMs: 26_000 });
  });

  it("compares fleets with the aims", () => {
    const large = at(100, 1, { skipped: cost(6000, 2), up: cost(22_000), downloads: 3 });
    assert.deepEqual(results(linesOf({ nodes: [], clusters: [at(3, 1, {}), at(10, 1, { up: cost(2000) }), large] })), [
      ["engines that a `preview` of an unchanged fleet starts", "2", false],
      ["each further unchanged cluster in a `preview`, from 3 to 100, in CPU time", "52 ms", undefined],
      ["time for the first `up` of 100 clusters", "11.00 times (22.0 s, 2.0 s)", false],
      ["memory for the first `up` of 100 clusters", "1.00 times (524 MB, 524 MB)", true],
      ["image downloads, 100 clusters", "3", false],
    ]);
  });
});
