import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";

describe("extensions of downstream clusters", () => {
  function planned(media: object) {
    const files = structuredClone(readStackFiles(join(import.meta.dirname, "../../../../../examples/platform")));
    Object.assign(files.clusters.sol?.downstream?.clusters.media ?? {}, media);
    return planCluster("sol", files).downstream ?? assert.fail();
  }

  it("cause a warning if their service has no configuration", () => {
    assert.deepEqual(planned({}).warnings, []);
    assert.deepEqual(planned({ release: "stable" }).warnings, [
      "cluster media: its machines reboot every 70 minutes, because they cannot start siderolabs/bird2 of the release stable; set downstream.clusters.media.release to a release without it",
    ]);
  });

  it("keep the management cluster's release from being the default of tenants", () => {
    const definitions = planned({}).interfaces.filter(({ kind }) => kind === "CompositeResourceDefinition");
    assert.match(JSON.stringify(definitions), /"enum":\["plain","stable"\],"default":"plain"/);
  });
});
