import assert from "node:assert/strict";
import { importForeign } from "../../../../support/foreign.ts";

const endpoint = "https://api.example.net:6443";

describe("the import of a node's link and disk", () => {
  it("keeps a serial number that looks like a number with an exponent", async () => {
    const patches = [{ machine: { install: { diskSelector: { serial: "12E3456" } } } }];
    const { config, error, changes } = await importForeign({
      endpoint,
      nodes: [{ name: "one", address: "192.168.7.11/24", patches }],
    });
    assert.deepEqual([error?.message, changes, config.metal[0].installDisk], [undefined, [], { serial: "12E3456" }]);
  });

  it("describes nodes on a mesh VPN by their ports and the range of the kubelet", async () => {
    const tunnel = { id: "mesh0", index: 7, kind: "tun", type: "nohdr", hardwareAddr: "", permanentAddr: "" };
    const { config, error, changes } = await importForeign({
      endpoint,
      defaults: { links: [{ id: "eno1" }, tunnel], gatewayLink: "eno1" },
      patches: [{ machine: { kubelet: { nodeIP: { validSubnets: ["100.64.0.0/10"] } } } }],
      nodes: [
        { name: "one", address: "100.70.1.5/32" },
        { name: "two", address: "100.99.2.6/32", role: "worker" },
      ],
    });
    assert.deepEqual([error?.message, changes], [undefined, []]);
    assert.deepEqual([config.network.nodeSubnets, config.network.otherSubnets], [["100.64.0.0/10"], undefined]);
    assert.deepEqual([config.metal[1].macAddress, config.metal[1].ownLinks], ["02:00:00:aa:00:12", true]);
  });

  it("does not take the client identifier of DHCP for a secret", async () => {
    const patches = [{ apiVersion: "v1alpha1", kind: "DHCPv4Config", name: "eno1", clientIdentifier: "mac" }];
    const nodes = [{ name: "one", address: "192.168.7.11/24", dhcp: true, patches }];
    const { error, secrets, text } = await importForeign({ endpoint, nodes });
    assert.deepEqual([error?.message, secrets.size], [undefined, 0]);
    assert.match(text, /clientIdentifier: mac/);
  });
});
