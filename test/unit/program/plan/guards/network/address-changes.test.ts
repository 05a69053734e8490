import assert from "node:assert/strict";
import type { Deployed, DeployedNode } from "../../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { addressChangeProblems } from "../../../../../../src/program/plan/guards/network/address-changes.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { externalNetwork } from "../../../../../support/site.ts";
import { planned } from "../../../../talos/config/planned.ts";

const box = { name: "box", role: "controlplane", suffix: 11, interface: "eth0", installDisk: "/dev/sda" };
const base = { controlPlanes: { count: 0 }, workers: { wk: { count: 1 } }, metal: [box] };
const nodes = new Map<string, DeployedNode>([
  ["box", { role: "controlplane", isMetal: true, address: "192.168.1.11" }],
  ["solwk01", { role: "worker", vmId: 101_021, address: "192.168.1.21" }],
]);
const boxAt = (host: number, more = {}) => ({ metal: [{ ...box, addresses: [`192.168.1.${host}`], ...more }] });
const vipAt = (host?: number) => ({ network: { ...externalNetwork, vip: host && `192.168.1.${host}` } });
const noVip = { endpoint: "https://192.168.1.11:6443" };

function problems(value: object, state: Partial<Deployed> = {}): string {
  const { plan = assert.fail() } = planned({ ...base, ...value });
  const deployed = { ...deployedIn(StoredResources.none), nodes, endpoint: "https://192.168.1.10:6443", ...state };
  return addressChangeProblems(deployed, plan.config, plan.facts)
    .map(({ path, message }) => `${path}: ${message}`)
    .join("\n");
}

describe("changes of addresses", () => {
  const cannot = "metal[0].addresses: the address of box cannot change";

  it("are allowed for bare metal and for the endpoint, one at a time and without an upgrade", () => {
    assert.equal(problems(boxAt(53)) + problems(vipAt(9)), "");
    assert.equal(problems({ ...boxAt(53), ...vipAt(9) }), `${cannot} together with the endpoint`);
    assert.equal(
      problems(vipAt(9), { release: { name: "stable", talos: "v1.13.8", kubernetes: "1.35.12" } }),
      "release: cannot get other versions in the same run that changes the endpoint",
    );
  });

  it("cannot take an address that is still in use", () => {
    assert.equal(problems({ ...boxAt(21), workers: {} }), `${cannot} to that of solwk01`);
    assert.equal(problems({ ...vipAt(21), workers: {} }), "network.vip: is still the address of solwk01");
    const added = { ...box, name: "new", role: "worker", suffix: 31, maintenanceAddress: "192.168.1.11" };
    assert.equal(
      problems({ metal: [...boxAt(53).metal, added] }),
      "metal[1].maintenanceAddress: is still the address of box",
    );
    const named = { endpoint: "https://k8s.example.net:6443" };
    const network = { ...vipAt(21).network, ...named };
    assert.equal(problems({ network, workers: {} }, named), "network.vip: is still the address of solwk01");
  });

  it("need a VIP before the only control plane moves or is exchanged", () => {
    assert.equal(problems({ ...boxAt(53), ...vipAt() }, noVip), `${cannot} while it is the endpoint`);
    assert.equal(
      problems({ ...boxAt(53, { name: "spare" }), ...vipAt() }, noVip),
      "network.vip: spare would join through a new endpoint that no running control plane has",
    );
  });

  it("must also be made in patches that configure the link", () => {
    const link = { interface: "eth0", addresses: ["192.168.1.11/24"], vip: { ip: "192.168.1.10" } };
    const own = { ownLinks: true, patches: [{ machine: { network: { interfaces: [link] } } }] };
    assert.equal(problems(boxAt(53, own)), `${cannot} while one of its patches has the old one`);
    const withHost = (host: number) => JSON.parse(JSON.stringify(own).replace(".11/", `.${host}/`));
    assert.equal(problems(boxAt(53, withHost(35))), `${cannot} while its patches lack the new one`);
    assert.equal(problems(boxAt(53, withHost(53))), "");
    assert.equal(
      problems({ ...boxAt(11, own), ...vipAt(9) }),
      "network.vip: is missing from the patches that configure the links of box",
    );
  });
});
