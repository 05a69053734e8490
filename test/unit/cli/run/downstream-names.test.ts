import assert from "node:assert/strict";
import { join } from "node:path";
import { planFromFiles } from "../../../../src/cli/cluster-state/planned-cluster.ts";
import { select } from "../../../../src/cli/cluster-state/stack-selection.ts";
import { requireCluster } from "../../../../src/cli/context/with-cluster.ts";
import { findDownstream } from "../../../../src/cli/project/downstream-names.ts";
import { projectFolder } from "../../../../src/setup/places.js";

describe("the name of a downstream cluster", () => {
  const site = join(projectFolder, "examples/fleet");

  it("is found alone and after its management cluster", () => {
    for (const name of ["media", "sol/media"])
      assert.deepEqual(findDownstream(site, name), { stack: "sol", cluster: "media" });
    for (const name of ["sol", "luna/media", "constructor"]) assert.equal(findDownstream(site, name), undefined);
  });

  it("never selects its management cluster for a change, and says what to do instead", () => {
    const hint = /media is a downstream cluster of sol.*downstream\.clusters\.media in Pulumi\.sol\.yaml/s;
    assert.throws(() => select(site, { verb: "destroy", stacks: ["media"], lab: true }), hint);
    assert.throws(() => requireCluster(site, "media"), hint);
    assert.throws(() => planFromFiles(site, "media"), hint);
  });
});
