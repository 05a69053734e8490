import assert from "node:assert/strict";
import { parse } from "yaml";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { externalNetwork } from "../../../support/site.ts";
import { generated, planned } from "./planned.ts";

describe("the install disk of a VM", () => {
  it("is selected by its bus path, and not by its name", () => {
    const { install } = generated({ controlPlanes: { count: 1, dataDisksGiB: [500] } }).machine;
    assert.deepEqual([install.disk, install.diskSelector], [undefined, { busPath: "*/virtio*:0:0:0" }]);
  });

  it("cannot be set in a patch", () => {
    const patches = [{ machine: { install: { diskSelector: { size: "< 100GB" } } } }];
    assert.deepEqual(planned({ controlPlanes: { count: 1, patches } }).problems, [
      "controlPlanes.patches[0].machine.install.diskSelector: is the disk that Talos is installed on (remove it from the patch: Orrery selects the system disk of a VM by its bus path)",
    ]);
  });
});

describe("the form of a configuration", () => {
  function settings(isFirstForm: boolean, network: object = { mode: "vlan" }) {
    const { plan } = planned({ network });
    const [node] = plan?.facts.nodes ?? [];
    assert.ok(plan && node);
    const texts = clusterPatches({ ...plan, requirements: [], isFirstForm })(node, "installer");
    const patches = texts.map((text) => parse(text).machine);
    return {
      nameservers: patches.flatMap((patch) => patch?.network?.nameservers ?? []),
      install: patches.find((patch) => patch?.install).install,
    };
  }

  it("has IPv4 name servers first, unless the nodes have global IPv6 addresses", () => {
    assert.deepEqual(settings(false).nameservers, ["1.1.1.1", "2606:4700:4700::1111"]);
    const global = {
      ...externalNetwork,
      nodeSubnets: ["2001:db8:1::/64", "192.168.1.0/24"],
      gateways: ["2001:db8:1::1", "192.168.1.1"],
      vip: "2001:db8:1::10",
    };
    assert.deepEqual(settings(false, global).nameservers, ["2606:4700:4700::1111", "1.1.1.1"]);
  });

  it("had the name of the disk, and the name servers in their order", () => {
    assert.deepEqual(settings(true), {
      nameservers: ["2606:4700:4700::1111", "1.1.1.1"],
      install: { image: "installer", disk: "/dev/sda" },
    });
  });
});
