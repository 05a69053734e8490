import assert from "node:assert/strict";
import { stackedVlanProblem } from "../../../../../src/talos/config/checks/link-selectors.ts";
import { findings } from "../planned.ts";

const hardwareAddr = "02:00:00:aa:00:11";
const vlans = [{ vlanId: 20, addresses: ["192.168.20.11/24"] }];
const links = (...interfaces: object[]) => [{ machine: { network: { interfaces } } }];
const warning = (text: string) =>
  `warning: [0].machine.network.interfaces[0].deviceSelector: also matches ${text} (set \`physical: true\` in the selector, or name the link with \`interface\`)`;

describe("selectors of links with VLANs", () => {
  for (const deviceSelector of [{ hardwareAddr }, { hardwareAddr: "02:*", physical: false }, { busPath: "*" }]) {
    it(`warns about ${JSON.stringify(deviceSelector)}, and refuses it unless the node has it`, () => {
      const patches = links({ deviceSelector, vlans });
      assert.deepEqual(findings(patches), [warning("the VLANs that it adds, so Talos would stack more VLANs on them")]);
      assert.match(stackedVlanProblem(links({ deviceSelector }), patches) ?? "", /set `physical: true`/);
      assert.equal(stackedVlanProblem(patches, patches), undefined);
    });
  }

  for (const deviceSelector of [{ hardwareAddr, physical: true }, { permanentAddr: hardwareAddr }, { driver: "igb" }]) {
    it(`accepts ${JSON.stringify(deviceSelector)}`, () => {
      const patches = links({ deviceSelector, vlans });
      assert.deepEqual([findings(patches), stackedVlanProblem([], patches)], [[], undefined]);
    });
  }

  it("warns about a selector that can match the VLAN of another entry", () => {
    const port = { deviceSelector: { hardwareAddr }, mtu: 9000 };
    assert.deepEqual(findings(links(port)), []);
    assert.deepEqual(findings(links(port, { interface: "eth1", vlans })), [
      warning("any VLAN of its port, which would get the same settings"),
    ]);
  });
});
