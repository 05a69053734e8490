import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { credentialsIn } from "../../../src/operations/certificates/certificates.ts";
import { setTalos, twoNodeSite } from "../support/common-sites.ts";
import { credentialsOf, errorsOf, rotateLuna } from "../support/rotation.ts";

describe("a new cluster with Talos 1.15, in the lab", () => {
  const site = twoNodeSite();
  before(async () => {
    setTalos(site, "v1.15.0");
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("runs that version, and gets P-384 keys from a rotation", async () => {
    const machines = Object.values(site.world().parts.talos?.machines ?? {});
    assert.deepEqual(
      machines.map(({ installed, ready }) => [installed?.talosVersion, ready]),
      Array(2).fill(["v1.15.0", true]),
    );

    await rotateLuna(site, { apis: ["talos", "kubernetes"] });
    for (const config of Object.values(credentialsOf(site))) {
      const { publicKey } = new X509Certificate(atob(credentialsIn(config).ca));
      assert.equal(publicKey.asymmetricKeyDetails?.namedCurve, "secp384r1");
    }
    assert.deepEqual(await errorsOf(site, ["fd00:102::11", "fd00:102::21"]), ["", "", ""]);
    const { luna } = await site.succeed("preview luna --only --refresh");
    assert.deepEqual([luna?.result, luna?.changes], ["unchanged", []]);
  });
});
