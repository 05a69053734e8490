import assert from "node:assert/strict";
import { releaseSchema } from "../../../../config/index.ts";
import { describe as describeProblem } from "../../../../config/problems.ts";
import { pauseAtCanaries } from "../../../../stacks/checks/canaries.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("a release with canaries", () => {
  const releaseWith = (changes: object) =>
    releaseSchema.parse({ ...testShared().releases.stable, talos: "v1.13.8", kubernetes: "1.34.1", ...changes });
  const record = (changes = {}) => ({
    ...releaseWith(changes),
    name: "stable",
    since: "2026-03-02",
    published: { fileIds: {} },
  });
  const patch = { talos: "v1.13.9" };

  async function pause(next: object, { cluster = {}, state = {}, staged = undefined } = {}) {
    const releases = { stable: releaseWith(next) };
    const sol = testCluster({ rollout: { canaries: ["solcp01"] }, ...cluster });
    const deployed = { nodes: new Map(), clusterNames: [], hasSecrets: true, urns: [], release: record(), ...state };
    const files = { shared: { ...testShared(), releases }, clusters: { sol } };
    const result = await pauseAtCanaries("sol", files, { releases, images: {} }, deployed, staged);
    return { ...result, text: result.problems.map(describeProblem).join() };
  }

  it("waits if it only changes Kubernetes", async () => {
    const { held, canaries, text } = await pause({ kubernetes: "1.34.2" });
    assert.deepEqual([text, held?.published.releases.stable?.kubernetes, canaries], ["", "1.34.1", undefined]);
  });

  it("neither upgrades nor returns canaries while it waits for another cluster", async () => {
    const staged = { reason: "luna is not ready" };
    assert.equal((await pause(patch, { staged })).canaries, undefined);
    const state = { canaries: { nodes: ["solcp02"], release: releaseWith(patch) } };
    const { canaries, held } = await pause({ talos: "v1.13.10" }, { staged, state });
    assert.deepEqual([canaries?.nodes, canaries?.release.talos, held], [["solcp02"], patch.talos, staged]);
  });

  it("refuses an unknown node", async () => {
    assert.match(
      (await pause(patch, { cluster: { rollout: { canaries: ["solcp1"] } } })).text,
      /canaries\[0\].*node does not exist/,
    );
  });

  it("refuses to pause an upgrade of all nodes", async () => {
    const state = { upgradingTo: { ...patch, kubernetes: "1.34.1", schematic: "0" } };
    assert.match((await pause(patch, { state })).text, /cannot pause an upgrade that has begun/);
  });

  it("refuses a Talos version that needs the new Kubernetes", async () => {
    const state = { release: record({ talos: "v1.12.4", kubernetes: "1.30.1" }) };
    assert.match((await pause({ kubernetes: "1.31.4" }, { state })).text, /1.30.1, which canaries keep/);
  });

  it("refuses settings that need the new release", async () => {
    const cluster = { workers: { wk: { count: 1, installer: "registry.example.net/installer:v1.13.9" } } };
    assert.match((await pause(patch, { cluster })).text, /settings need the new one: .*workers.wk.installer/);
  });
});
