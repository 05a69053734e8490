import assert from "node:assert/strict";
import { testShared } from "../../../support/site.ts";
import { SiteRig } from "./site-rig.ts";

describe("the first start of a downstream cluster", () => {
  let rig: SiteRig;
  beforeEach(() => {
    rig = new SiteRig();
  });
  afterEach(() => rig.git.remove());

  async function start(addons: object, shared = testShared()): Promise<void> {
    await rig.up(
      {
        addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
        downstream: { proxmox: { url: "https://pve01.example.net:8006" }, clusters: { media: { id: 1, addons } } },
      },
      shared,
    );
    await rig.pass(900);
  }
  const hubble = (values: object) => ({ coredns: true, cilium: { values: { hubble: values } } });

  for (const [title, addons] of Object.entries({
    "Talos' CoreDNS": {},
    "the add-on coredns": { coredns: true },
    "tolerations of the user for coredns": { coredns: { values: { tolerations: [{ operator: "Exists" }] } } },
    "two replicas of Hubble Relay": hubble({ relay: { replicas: 2 } }),
    "two replicas of Hubble's web interface": hubble({ ui: { replicas: 2 } }),
    "a relay that must be available": hubble({ relay: { updateStrategy: { rollingUpdate: { maxUnavailable: 0 } } } }),
  })) {
    it(`finishes with ${title}`, async () => {
      await start(addons);
      assert.equal(rig.readyMachines("media"), 3);
      assert.ok(rig.inside("media").runs("Deployment.apps/kube-system/hubble-relay"));
    });
  }

  it("finishes with a version of Cilium whose operator does not tolerate the taint by default", async () => {
    const shared = testShared();
    shared.releases.stable.cilium = "1.18.1";
    await start({}, shared);
    assert.equal(rig.readyMachines("media"), 3);
  });

  it("never finishes if Cilium's operator does not tolerate the taint of the cloud provider", async () => {
    await start({ cilium: { values: { operator: { tolerations: [] } } } });
    assert.equal(rig.readyMachines("media"), 0);
  });

  it("never finishes if CoreDNS does not tolerate the taint of the cloud provider", async () => {
    await start({ coredns: { values: { tolerations: [] } } });
    assert.equal(rig.readyMachines("media"), 0);
  });
});
