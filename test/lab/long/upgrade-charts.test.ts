import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("an upgrade through several minor versions with named charts", () => {
  const site = new TestSite().withoutBackups();
  after(() => site.remove());

  function select(versions: object, cilium: unknown): void {
    site.edit("shared", (config) => {
      config.releases = { stable: { talos: "v1.13.9", cilium: "1.18.4", image: { source: "factory" }, ...versions } };
    });
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: { cilium, "cert-manager": true } });
    });
  }

  it("reaches the cluster's own Cilium, and installs the release's chart on the final Kubernetes", async () => {
    select({ kubernetes: "1.33.13" }, true);
    await site.deploy("luna");
    select({ kubernetes: "1.35.12", charts: { "cert-manager": "v1.22.0" } }, { chart: { version: "1.20.5" } });
    const mark = site.mark();
    assert.deepEqual(await site.upgrade("luna"), [
      "step 1 of 2: Talos v1.13.9, Kubernetes 1.34.13, Cilium 1.19.12",
      "step 2 of 2: Talos v1.13.9, Kubernetes 1.35.12, Cilium 1.20.5",
    ]);
    const records = site.recordsSince(mark);
    const chart = records.findIndex(({ details }) => details?.version === "v1.22.0");
    assert.ok(chart > records.findLastIndex(({ kind }) => kind === "kubernetes.upgrade"));
  });
});
