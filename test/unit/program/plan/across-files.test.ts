import assert from "node:assert/strict";
import { describe as line } from "../../../../src/config/problems.ts";
import { addonStorageProblems } from "../../../../src/program/plan/addon-storages.ts";
import { collisionProblems } from "../../../../src/program/plan/collisions.ts";
import { testCluster, testShared } from "../../../support/site.ts";

const shared = testShared();

describe("names and IDs of other stack files", () => {
  const parent = (id, stack, clusters) => testCluster({ id, downstream: { clusters } }, stack);
  const sol = parent(101, "sol", { media: { id: 1 } });
  const problems = (stack, clusters, more = {}) => collisionProblems(stack, { shared, clusters, ...more }).map(line);

  it("refuses a cluster with the name or the ID of a downstream cluster", () => {
    assert.deepEqual(problems("media", { sol, media: testCluster({ id: 1 }, "media") }), [
      'name: is also the name of a downstream cluster of stack sol (found "media", expected another name)',
      "id: is also the ID of media, a downstream cluster of stack sol (found 1, expected another ID)",
    ]);
  });

  it("refuses two downstream clusters of the same name", () => {
    assert.deepEqual(problems("luna", { sol, luna: parent(102, "luna", { media: { id: 2 } }) }), [
      "downstream.clusters.media: is also the name of a downstream cluster of stack sol (expected another name)",
    ]);
  });

  it("refuses a node with the name of another cluster's VM", () => {
    const metal = [{ name: "solwk01", role: "worker", suffix: 31, installDisk: "/dev/sda" }];
    assert.deepEqual(problems("luna", { sol, luna: testCluster({ id: 102, metal }, "luna") }), [
      'metal[0].name: gives a node the name solwk01, which a node of stack sol has (found "solwk01", expected another name)',
    ]);
  });

  it("reports a duplicate ID in the file of the cluster that is not deployed, even if that file is older", () => {
    const clusters = { luna: testCluster({ id: 102 }, "luna"), mars: testCluster({ id: 102 }, "mars") };
    const [problem] = problems("luna", clusters, { created: { luna: 2, mars: 1 }, deployedStacks: ["luna"] });
    assert.match(problem, /^Pulumi\.mars\.yaml: orrery:cluster\.id: is also the ID of stack luna/);
  });
});

describe("storages of proxmox-csi", () => {
  const csi = (storage) => ({ "proxmox-csi": { settings: { storageClasses: [{ name: "fast", storage }] } } });
  const problems = (changes, deployed = {}) => addonStorageProblems(testCluster(changes), shared, deployed).map(line);

  it("must be storages for disks", () => {
    assert.deepEqual(problems({ addons: csi("disks") }), []);
    assert.deepEqual(problems({ addons: csi("disk") }), [
      'addons.proxmox-csi.settings.storageClasses[0].storage: is not a storage for disks (found "disk", expected disks; did you mean "disks"?)',
    ]);
    assert.equal(problems({ downstream: { clusters: { media: { id: 1, addons: csi("files") } } } }).length, 1);
  });

  it("can be unlisted if the deployed add-on uses them", () => {
    const chartOf = () => ({ delivery: "direct", values: { storageClass: [{ storage: "zfs" }] } });
    assert.deepEqual(problems({ addons: csi("zfs") }, { chartOf }), []);
  });
});
