import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { controlPlane } from "../../support/netboot.ts";
import { externalNetwork } from "../../support/site.ts";
import { TestSite } from "../support/site.ts";

const first = "a0:36:9f:00:00:21";
const second = "a0:36:9f:00:01:21";

describe("a machine that the cluster's Tinkerbell boots", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());
  const subjects = (mark, kind) => site.recordsSince(mark, kind).map(({ subject }) => subject);
  const up = async (line = "up home --only") => {
    const { home } = await site.succeed(line);
    assert.ok(home?.summary?.kind === "cluster");
    return home.summary.nodes.map(({ name, state }) => `${name} ${state}`);
  };
  const ready = ["homecp01 ready", "homewk01 ready"];

  before(() =>
    site.edit("home", (config) => {
      Object.assign(config.network as object, {
        nodeSubnets: ["fd00:60::/64", "10.0.60.0/24"],
        gateways: ["fd00:60::1", "10.0.60.1"],
        vip: "fd00:60::10",
        podSubnets: ["fd00:60:240::/56", "10.42.0.0/16"],
        serviceSubnets: ["fd00:60:96::/112", "10.43.0.0/16"],
      });
      const machine = { installDisk: "/dev/sda", releaseExtensions: false };
      config.metal = [
        { ...machine, role: "controlplane", suffix: 11 },
        { ...machine, role: "worker", suffix: 21, macAddress: first, netboot: "home" },
      ];
      const settings = { address: "10.0.60.230", artifactsAddress: "10.0.60.231", dhcp: "reservation" };
      config.addons = { tinkerbell: { settings } };
    }),
  );

  it("becomes a node in the `up` that creates the cluster and installs Tinkerbell", async () => {
    assert.deepEqual(await up("up home"), ready);
    assert.deepEqual(subjects(0, "machine.no-boot-device"), [`metal/${first}`]);
    assert.deepEqual(subjects(0, "machine.netboot"), [`metal/${first}`]);
    assert.deepEqual(subjects(0, "node.install"), ["homecp01", "homewk01"]);
  });

  it("is not installed again by a change that reboots it", async () => {
    const mark = site.mark();
    site.edit("home", ({ metal }) => {
      Object.assign((metal as object[])[1] ?? {}, { patches: [{ machine: { env: { ANSWER: "42" } } }] });
    });
    assert.deepEqual(await up(), ready);
    assert.deepEqual(subjects(mark, "node.reboot"), ["homewk01"]);
    assert.deepEqual([...subjects(mark, "machine.netboot"), ...subjects(mark, "node.install")], []);
  });

  it("is replaced by an empty machine with another MAC address in one `up`", async () => {
    const mark = site.mark();
    site.changeWorld(({ parts }) => delete parts.talos?.machines[`metal/${first}`]);
    site.edit("home", ({ metal }) => Object.assign((metal as object[])[1] ?? {}, { macAddress: second }));
    assert.deepEqual(await up(), ready);
    assert.deepEqual(subjects(mark, "machine.netboot"), [`metal/${second}`]);
    assert.deepEqual(subjects(mark, "node.install"), ["homewk01"]);
  });

  it("can be the control plane of another stack, which is deployed after this one", async () => {
    const mark = site.mark();
    const network = { ...externalNetwork, podSubnets: ["10.44.0.0/16"] };
    const metal = [{ ...controlPlane, macAddress: "a0:36:9f:00:02:11", netboot: "home", releaseExtensions: false }];
    const edge = { id: 61, release: "stable", network, controlPlanes: { count: 0 }, workers: {}, metal };
    writeFileSync(join(site.folder, "Pulumi.edge.yaml"), stringify({ config: { "orrery:cluster": edge } }));
    assert.deepEqual(await up("up edge home --only"), ready);
    assert.deepEqual(subjects(mark, "machine.netboot"), ["metal/a0:36:9f:00:02:11"]);
    assert.deepEqual(subjects(mark, "node.install"), ["edgecp01"]);
  });
});
