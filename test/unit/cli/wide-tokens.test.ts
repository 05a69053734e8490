import assert from "node:assert/strict";
import { join } from "node:path";
import { checkExcess } from "../../../src/cli/doctor/wide-tokens.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";

function example() {
  const files = structuredClone(readStackFiles(join(import.meta.dirname, "../../../examples/platform")));
  return { files, plans: { sol: planCluster("sol", files) } };
}

describe("doctor, about tokens that are wider than necessary", () => {
  const csi = "kubernetes-csi@pve!csi";
  const ofVms = { "VM.Audit": 1, "VM.Config.Disk": 1 };
  const role = { ...ofVms, "Datastore.Allocate": 1, "Datastore.AllocateSpace": 1, "Datastore.Audit": 1 };
  let planned: ReturnType<typeof example>;
  before(() => {
    planned = example();
  });
  const excess = async (granted: object, site = planned, isShared = false) =>
    (await checkExcess(site, csi, async () => granted as never, isShared)).map(
      ({ severity, message, fix }) => `${severity}: ${message}; ${fix}`,
    );

  it("accepts the example with the roles of the script", async () => {
    assert.deepEqual(await excess({ "/pool/orrery": role, "/vms/101011": role, "/storage/rbd-vm": role }), []);
  });

  it("names a role on the data center, on all VMs, or on another storage or pool", async () => {
    for (const path of ["/", "/vms", "/storage/rbd-vm2", "/pool/downstream"]) {
      const [finding] = await excess({ [path]: role });
      assert.match(finding, RegExp(`^warning: .* on ${path}; .*tokens --narrow '${csi}'`));
    }
  });

  it("does not propose to narrow Orrery's own token", async () => {
    assert.match((await excess({ "/": role }, planned, true))[0], /it is also Orrery's own token, so name a new one/);
  });

  it("accepts what a stack that was not selected can need", async () => {
    const site = {
      ...planned,
      files: { ...planned.files, clusters: { ...planned.files.clusters, luna: {} as never } },
    };
    assert.deepEqual(await excess({ "/storage/other": role }, site), []);
    assert.equal((await excess({ "/": role }, site)).length, 1);
  });
});
