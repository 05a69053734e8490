import assert from "node:assert/strict";
import { TestSite } from "./support/site.ts";

const chart = { repository: "https://charts.example.net", version: "1.0.0" };
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const widget = { apiVersion: "example.net/v1", kind: "Widget", metadata: { name: "first" } };

describe("add-ons that a stack file defines", () => {
  const site = new TestSite();
  const setAddons = (addons: object) =>
    site.edit("luna", (config) =>
      Object.assign(config, {
        controlPlanes: { count: 1 },
        workers: {},
        addons: { openebs: { settings: { defaultClass: true } }, ...addons },
      }),
    );
  const changes = async () =>
    (await site.succeed("up luna")).luna.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`);
  after(() => site.remove());

  it("are deployed, upgraded and removed, but not with a bound claim", async () => {
    const files = { namespace: "default", manifests: [claim] };
    setAddons({ shop: { chart, values: { replicas: 2 } }, widgets: { after: ["shop"], manifests: [widget] }, files });
    const created = await changes();
    assert.ok(
      created.includes("create luna-shop") && created.includes("create luna-widgets-widget-first"),
      `${created}`,
    );

    setAddons({ shop: { chart: { ...chart, version: "1.1.0" } }, files });
    assert.deepEqual((await changes()).sort(), [
      "delete luna-namespace-widgets",
      "delete luna-widgets-widget-first",
      "update luna-shop",
    ]);

    setAddons({});
    const { stacks } = await site.run("up luna --only");
    assert.match(
      JSON.stringify(stacks[0].failure),
      /cannot delete PersistentVolumeClaim data: 1 claim would lose its volume: default\/data/,
    );
  });
});
