import assert from "node:assert/strict";
import type { SharedConfig } from "../../../../src/config/index.ts";
import { vnetProblems, vnets } from "../../../../src/config/vnets.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { DeployedStack } from "../../../../src/operations/guards/deployed-stack.ts";
import { evpnZone } from "../../../../src/program/shared/sdn.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { runMocked } from "../../../support/mocks.ts";
import { testShared } from "../../../support/site.ts";

const context = () => ({
  api: new ProxmoxApi({ insecure: false }, {}),
  state: StoredResources.none,
  deployed: new DeployedStack(),
});
const office = { vni: 200, subnets: [{ cidr: "10.200.0.0/24", gateway: "10.200.0.254" }] };

describe("VNets without a cluster", () => {
  it("are created after the zone, between their own appliers", async () => {
    const shared = testShared();
    const config = { ...shared, sdn: { ...shared.sdn, vnets: vnets.parse({ office }) } } as SharedConfig;
    const { resources } = await runMocked(() => evpnZone(config, context(), {}), {}, "shared");
    const own = resources.filter(({ name }) => name.startsWith("vnet-"));
    assert.deepEqual(Object.fromEntries(own.map(({ name, dependsOn }) => [name, dependsOn])), {
      "vnet-office-finalizer": ["sdn-applier"],
      "vnet-office": ["vnet-office-finalizer"],
      "vnet-office-10.200.0.0-24": ["vnet-office"],
      "vnet-office-applier": ["vnet-office", "vnet-office-10.200.0.0-24"],
      "vnet-office-bridge": ["vnet-office-applier"],
    });
  });

  it("cannot have the name or the VNI of another one", () => {
    assert.equal(vnets.safeParse({ vnet101: office }).success, false);
    const all = vnets.parse({ office, twin: office, zone: { ...office, vni: 4096 }, sol: { ...office, vni: 10_101 } });
    assert.deepEqual(
      vnetProblems({ vrfVni: 4096, vnets: all }).map(({ path }) => path.split(".")[2]),
      ["twin", "zone", "sol"],
    );
  });
});
