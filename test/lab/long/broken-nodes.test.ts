import assert from "node:assert/strict";
import type { TalosPart } from "../../../src/lab/talos/state.ts";
import { byHand } from "../support/by-hand.ts";
import { runInLab } from "../support/lab-command.ts";
import { startVms, stopVms, withLab } from "../support/outside-pulumi.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("`up` with a change that breaks nodes, or with broken nodes", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/wrong-gateway-reaches-all-nodes");
  /** Stands for a name server that forwards to a pod, and so does not respond when the cluster is off. */
  const nameServer = "192.168.7.53";
  const set = (keys: object) => site.edit("x", (config) => Object.assign(config, keys));
  const change = (work: (talos: TalosPart) => void) =>
    site.changeWorld(({ parts }) => work(parts.talos ?? assert.fail()));
  const machines = () => Object.values(site.world().parts.talos?.machines ?? {});
  const plainUp = async () => (await runPulumi(site.folder, "x", "up")).failure ?? "";

  before(async () => {
    set({ rollout: { healthTimeoutSeconds: 150 }, machine: { dnsServers: [nameServer] } });
    await site.deploy("x");
  });
  after(() => site.remove());

  it("stops a mistyped gateway at the first node, which keeps its previous one", async () => {
    const setGateway = (gateway: string) =>
      site.edit("x", (config) => Object.assign(config.network as object, { gateways: [gateway] }));
    change((talos) => Object.assign(talos, { deadServers: ["192.168.7.254"] }));
    setGateway("192.168.7.254");
    assert.match(
      await plainUp(),
      /xcp01 was not changed: the trial of the new `network.gateways` has failed: it no longer/,
    );
    for (const facts of machines().flatMap(({ active, persisted }) => [active, persisted]))
      assert.deepEqual(facts?.uplink?.gateways, ["192.168.7.1"]);
    setGateway("192.168.7.1");
  });

  for (const [outage, server] of [
    ["the name server inside the cluster is off", nameServer],
    ["no time server answers", "time.cloudflare.com"],
  ]) {
    it(`is not needed after a power failure during which ${outage}`, async () => {
      change((talos) => Object.assign(talos, { deadServers: [server] }));
      await withLab(site, ({ env }) => stopVms(env, ["xcp01", "xwk01"]));
      await withLab(site, ({ env }) => startVms(env, ["xcp01", "xwk01"]));
      await site.pass(90);
      assert.deepEqual(
        machines().map(({ waitsForTime }) => waitsForTime),
        [true, true],
      );
      await site.pass(600);
      const summary = (await site.run("status x")).stacks.at(-1)?.summary;
      assert.deepEqual(summary?.kind === "cluster" && summary.nodes.map(({ state }) => state), ["ready", "ready"]);
    });
  }

  it("gives `ntpServers` to a worker without time before the control plane", async () => {
    set({ machine: { dnsServers: [nameServer], patches: [{ machine: { time: { bootTimeout: "1h" } } }] } });
    await site.succeed("up x --only");
    await byHand(site, "x", ({ shell }) =>
      shell(`talosctl --talosconfig ${site.folder}/.orrery/lab/x/talosconfig -n 192.168.7.21 -e 192.168.7.21 reboot`),
    );
    set({ machine: { dnsServers: [nameServer], ntpServers: ["192.168.7.1"] } });
    const mark = site.mark();
    assert.equal(await plainUp(), "");
    assert.equal(site.recordsSince(mark, "node.configure")[0]?.subject, "xwk01");
  });

  it("takes the only control plane back from a patch release that stops its API server", async () => {
    const setTalos = (talos: string) =>
      site.edit("shared", ({ releases }) => Object.assign((releases as { stable: object }).stable, { talos }));
    change((talos) => Object.assign(talos, { badReleases: ["v1.14.2"] }));
    setTalos("v1.14.2");
    await assert.rejects(site.succeed("up x"), /the API server on xcp01 .* is the cause, set v1.14.1 again/);
    setTalos("v1.14.1");
    const { x } = await site.succeed("up x", undefined, true);
    assert.ok(x?.summary?.kind === "cluster");
    assert.deepEqual(
      x.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
    assert.deepEqual(
      machines().map(({ installed }) => installed?.talosVersion),
      ["v1.14.1", "v1.14.1"],
    );
  });

  it("gives the only control plane more memory while its API server is down, as `status` suggests", async () => {
    change(({ machines }) => {
      const server = machines["vm/50011"]?.staticPods?.["kube-apiserver"] ?? assert.fail();
      server.readyAtMs = Number.MAX_SAFE_INTEGER;
    });
    const { stdout } = await runInLab(site.folder, ["status", "x"]);
    assert.match(stdout, /kube-apiserver-xcp01 not ready.*more memory/s);
    set({ controlPlanes: { count: 1, memoryMiB: 12288 } });
    await site.succeed("up x --only", undefined, true);
    assert.equal(site.world().parts.talos?.machines["vm/50011"]?.hardware.memoryMiB, 12288);
  });

  it("names a worker that is down, does not wait for it, and continues with `offline`", async () => {
    change(({ machines }) => Object.assign(machines["vm/50021"] ?? assert.fail(), { disconnected: true }));
    await site.pass(120);
    const warnings = (await site.succeed("up x --only")).x?.warnings.join("\n") ?? "";
    assert.match(warnings, /xwk01 is not ready: Talos does not answer at 192.168.7.21 .*`offline: true`/);
    assert.doesNotMatch(warnings, /after 150 seconds/);
    set({
      overrides: { xwk01: { offline: true } },
      machine: { dnsServers: [nameServer], ntpServers: ["192.168.7.2"] },
    });
    assert.equal(await plainUp(), "");
  });
});
