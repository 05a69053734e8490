/** A mistyped gateway and name server, and a node that has lost its DNS server. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Talosctl } from "../../../operations/clients/talosctl.ts";
import { dnsProblem, registryProblem, timeProblem } from "../../../operations/observed/connectivity.ts";
import { describeCause, diagnoseUplink } from "../../../operations/observed/node-causes.ts";
import { plainSettings } from "./support/helm-releases.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";

const cluster = await realCluster({ ...plainSettings, workers: {} }, "v1.13.9");

describe("the uplink of a real node", () => {
  deployForSuite(cluster);
  const node = { name: "lunacp01", address: "10.102.0.11" };
  const unused = "10.102.0.199";
  const talosctl = () => new Talosctl("v1.13.9", join(cluster.site.folder, "talosconfig"));
  const setGateway = (gateway: string) =>
    cluster.edit(({ network }) => Object.assign(network, { gateways: [gateway] }));
  const setDns = (dnsServers: unknown) => cluster.edit(({ machine }) => Object.assign(machine, { dnsServers }));
  /** In a container, Talos keeps the name servers of the container runtime. */
  const usesOwnDns = async () => (await cluster.talosctl(node.name, "read", "/etc/resolv.conf")).includes("127.0.0.53");

  async function assertConnected(): Promise<void> {
    assert.equal(await dnsProblem(node, talosctl()), undefined);
    assert.equal(await timeProblem(node, talosctl()), undefined);
    assert.equal(await registryProblem(node, "ghcr.io/siderolabs/kubelet", talosctl()), undefined);
  }

  it("survives a mistyped gateway", async () => {
    await assertConnected();
    setGateway(unused);
    const reason = await cluster.fail("up luna --only");
    setGateway("10.102.0.254");
    assert.match(reason, /`network.gateways` has failed: it no longer reaches .* previous settings again/);
    await assertConnected();
  });

  it("survives a mistyped name server, unless the user insists", async function () {
    if (!(await usesOwnDns())) this.skip();
    setDns([unused]);
    assert.match(await cluster.fail("up luna --only"), /no longer reaches a DNS server.*`rollout.requireReady: false`/);
    await assertConnected();
    cluster.edit(({ rollout }) => Object.assign(rollout, { requireReady: false }));
    await cluster.succeed("up luna --only");
    cluster.setHealthTimeout();
  });

  it("is named as the cause, and `dnsServers` repairs it", async function () {
    if (!(await usesOwnDns())) this.skip();
    assert.ok(await dnsProblem(node, talosctl()));
    assert.match((await diagnoseUplink(node, talosctl())).map(describeCause).join(), /DNS servers.*`dnsServers`/);
    setDns(cluster.driver.machine.dnsServers);
    await cluster.succeed("up luna --only");
    await assertConnected();
    assert.deepEqual(await diagnoseUplink(node, talosctl()), []);
  });
});
