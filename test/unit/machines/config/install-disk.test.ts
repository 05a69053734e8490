import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";
import { appliedConfiguration } from "../../../../components/talos-cluster/applied-configuration.compat.ts";
import type { DeployedNode } from "../../../../facts/facts.ts";
import { clusterPatches } from "../../../../machines/config/patches.ts";
import { sha256 } from "../../../../machines/tools/checksums.ts";
import { resolved } from "../../../support/mocks.ts";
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

  const installed = { vmId: 101011, address: "fd00:101::11", configurationHash: sha256("first") };
  const cases: [title: string, before: DeployedNode | undefined, form: string][] = [
    ["a new node", undefined, "current"],
    ["an unchanged node", installed, "first"],
    ["an unchanged bare-metal node", { ...installed, vmId: undefined, isMetal: true }, "first"],
    ["a node that changes anyway", { ...installed, configurationHash: sha256("other") }, "current"],
    ["a node with an empty system disk", { ...installed, isEmptied: true }, "current"],
    ["a node whose VM was lost", { ...installed, vmId: undefined }, "current"],
  ];
  for (const [title, before, form] of cases) {
    it(`is the ${form} one for ${title}`, async () => {
      const earlier = ["second", "first"].map((text) => () => pulumi.output(text));
      assert.equal(await resolved(appliedConfiguration(before, pulumi.output("current"), earlier)), form);
    });
  }
});
