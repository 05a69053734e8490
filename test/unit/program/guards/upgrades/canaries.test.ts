import assert from "node:assert/strict";
import { readStackFiles, releaseSchema } from "../../../../../src/config/index.ts";
import { describe as describeProblem } from "../../../../../src/config/problems.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { pauseAtCanaries } from "../../../../../src/program/guards/upgrades/canaries.ts";
import { fleet } from "../../../../support/fleet.ts";
import { testGuard } from "../../../../support/guards.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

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
    const deployed = {
      nodes: new Map(),
      clusterNames: [],
      hasSecrets: true,
      urns: [],
      resources: StoredResources.none,
      release: record(),
      ...state,
    };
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

  it("refuses an empty list only during a pause", async () => {
    const [next, cluster] = [{ kubernetes: "1.34.2" }, { rollout: { canaries: [] } }];
    const state = { isReleasePaused: (await pause(next)).isIdle };
    assert.match((await pause(next, { cluster, state })).text, /is empty while the upgrade pauses/);
    assert.equal((await pause(next, { cluster })).text, "");
    assert.equal((await pause(next, { cluster: { rollout: {} }, state })).text, "");
  });

  testGuard("canary-pause", /has begun for all nodes/, async (isHarmful) => {
    const state = isHarmful ? { upgradingTo: { ...releaseWith(patch), schematic: "abc" } } : {};
    return (await pause(patch, { state })).text;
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

  it("refuses to leave control planes behind that could not join a newer etcd", async () => {
    const all = ["solcp01", "solcp02", "solcp03"];
    const refusal = async (canaries: number, running: number, talos = "v1.14.1") => {
      const cluster = { rollout: { canaries: all.slice(0, canaries) } };
      const state = { nodes: new Map(all.slice(0, running).map((name) => [name, {}])) };
      return (await pause({ talos }, { cluster, state })).text;
    };
    assert.match(await refusal(1, 1), /add solcp02, solcp03 to the list/);
    assert.match(await refusal(2, 3), /add solcp03 to the list/);
    assert.deepEqual([await refusal(3, 1), await refusal(1, 3), await refusal(2, 3, patch.talos)], ["", "", ""]);
  });

  it("does not downgrade a downstream cluster that already has it", async () => {
    const { shared, clusters } = structuredClone(readStackFiles(fleet));
    const { sol } = clusters;
    sol.rollout.canaries = ["solcp01"];
    sol.downstream.clusters.media.release = sol.release;
    const refusal = async (name: string) => {
      const release = { ...record(), ...shared.releases[sol.release], kubernetes: "1.35.1", name };
      const deployed = {
        nodes: new Map(),
        clusterNames: [],
        hasSecrets: true,
        urns: [],
        resources: StoredResources.none,
        release,
      };
      const available = { releases: shared.releases, images: {} };
      const { problems } = await pauseAtCanaries("sol", { shared, clusters }, available, deployed);
      return problems.map(describeProblem).join();
    };
    assert.match(await refusal("previous"), /would return to the versions .*set `release: previous`/s);
    assert.equal(await refusal(sol.release), "");
  });
});
