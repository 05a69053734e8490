import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { World } from "../../../src/lab/world/world.ts";
import { TestSite } from "../support/site.ts";

describe("the preview in the README, in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  it("is what the command prints", async () => {
    await site.deploy("luna");
    site.changeWorld((state) => {
      const api = new ClusterApi(new World(state, () => undefined), Object.values(state.parts.kubernetes.clusters)[0]);
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["lunawk03"] }];
      const spec = {
        local: { path: "/var/photos" },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      };
      const metadata = { name: "photos" };
      const volume = api.create({ apiVersion: "v1", kind: "PersistentVolume", metadata, spec });
      assert.equal(volume.spec.persistentVolumeReclaimPolicy, "Retain");
      api.create({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata,
        spec: { volumeName: "photos" },
        status: { phase: "Bound" },
      });
    });
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 2, cores: 6 } } }));
    const printed = renderOutcome(await site.run("preview luna --only"), site.folder);
    const [, shown] = /\$ npx orrery preview luna --lab\n(.+?)\n```/s.exec(readFileSync("README.md", "utf8"));
    const unwrapped = (text) => text.replace(/\s+/g, " ");
    assert.ok(unwrapped(printed).includes(unwrapped(shown)), printed);
  });
});
