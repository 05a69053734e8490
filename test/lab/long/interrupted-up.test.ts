import assert from "node:assert/strict";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { changed } from "../support/judge.ts";
import { hooksEnded, keepCheckpoints, killAt } from "../support/kill-engine.ts";
import { TestSite } from "../support/site.ts";

describe("an interrupted first up in the lab", () => {
  keepCheckpoints();
  // Shares of all resources after which the engine is killed, one after another on the same site.
  const points = [0.1, 0.35, 0.6, 0.85];
  const site = new TestSite();
  before(() =>
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
      config.addons = { "cert-manager": true, "kubelet-csr-approver": true, "metrics-server": true };
    }),
  );
  after(() => site.remove());

  it("continues after the engine was killed in the shared stack", async () => {
    const display = killAt("shared", "deploying", ({ done }) => done >= 1);
    const outcome = await site.run("up shared", display);
    assert.equal(display.killed, true);
    assert.equal(outcome.ok, false);
    await site.succeed("up shared");
  });

  for (const point of points) {
    it(`fails if the engine is killed after ${point * 100} % of luna`, async () => {
      const display = killAt("luna", "deploying", ({ done, total }) => done >= point * total);
      const outcome = await site.run("up luna --only", display);
      assert.equal(display.killed, true);
      const luna = outcome.stacks.find(({ stack }) => stack === "luna");
      assert.equal(luna?.result, "failed");
      assert.match(luna.failure?.causes[0]?.message ?? "", /may have been killed/);
    });
  }

  it("succeeds if it is repeated, and then has no more changes", async () => {
    const unfinished = (await site.succeed("status luna")).luna?.warnings.join("\n") ?? "";
    assert.match(unfinished, /^the first `up` has not finished \(resources so far: \d+\); to continue, run .* up luna/);
    const first = await site.succeed("up luna --only");
    assert.ok(first.luna?.summary?.kind === "cluster");
    assert.deepEqual(
      first.luna.summary.nodes.map(({ state }) => state),
      Array(4).fill("ready"),
    );
    const second = await site.succeed("up luna --only");
    assert.deepEqual(second.luna?.changes, []);
    assert.equal(second.luna?.result, "unchanged");
    assert.deepEqual(second.luna.warnings, []);
  });

  /** Returns the status of metrics-server's release records. */
  function records(): unknown[] {
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    return Object.entries(cluster?.objects ?? {})
      .filter(([key]) => key.startsWith("Secret./kube-system/sh.helm.release.v1.metrics-server."))
      .map(([, { metadata }]) => (metadata.labels as Record<string, string>).status);
  }

  /** Changes metrics-server, and kills the engine and Helm during the upgrade. */
  async function killUpgrade(replicas: number): Promise<void> {
    scale(replicas);
    const faults: FaultRule[] = [{ provider: "helm", operation: "pending-upgrade", kind: "kill" }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.equal(records().at(-1), "pending-upgrade");
  }

  function scale(replicas: number): void {
    site.edit("luna", (config) => {
      Object.assign(config.addons as object, { "metrics-server": { values: { replicas } } });
    });
  }

  it("finishes the interrupted upgrade of an add-on, also with the Pulumi CLI", async () => {
    await killUpgrade(3);
    await site.withEngine("luna", async (stack, options, messages) => {
      await stack.cancel();
      await stack.up(options);
      messages.splice(0);
      await stack.up(options);
      assert.deepEqual(messages, [], "the engine has no pending operation left to warn of");
    });
    assert.deepEqual(records(), ["superseded", "failed", "deployed"]);
  });

  it("reverts an interrupted upgrade if the user reverts the change", async () => {
    await killUpgrade(4);
    scale(3);
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(changed(luna, "update"), ["Release luna-metrics-server"]);
    assert.equal(records().at(-1), "deployed");
  });

  it("recreates an add-on whose namespace is still being deleted, also with the Pulumi CLI", async () => {
    const deliver = (certManager: boolean) =>
      site.edit("luna", (config) => Object.assign(config.addons as object, { "cert-manager": certManager }));
    deliver(false);
    const faults: FaultRule[] = [{ provider: "kubernetes", operation: "deleting", token: "Namespace", kind: "kill" }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    site.changeWorld(({ nowMs, parts }) => {
      const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
      assert.deepEqual(Object.keys(cluster?.terminating ?? {}), ["cert-manager"]);
      Object.assign(cluster?.terminating ?? {}, { "cert-manager": nowMs + 300_000 });
    });
    deliver(true);
    await site.withEngine("luna", async (stack, options) => {
      await stack.cancel();
      await stack.up(options);
    });
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    const { metadata } = cluster?.objects["Namespace.//cert-manager"] ?? {};
    assert.deepEqual(metadata?.labels, { "pod-security.kubernetes.io/enforce": "restricted" });
    assert.ok(cluster?.objects["Deployment.apps/cert-manager/cert-manager"]);
    const { luna } = await site.succeed("up luna --only");
    assert.equal(luna?.result, "unchanged");
  });
});

describe("a killed first up in the lab, continued with the Pulumi CLI", () => {
  keepCheckpoints();
  const site = new TestSite();
  before(() => {
    site.edit("shared", (config) => {
      const { hosts } = config.proxmox as { hosts: Record<string, unknown> };
      hosts.pve01 = { addresses: ["10.255.0.1"] };
      Object.assign(config, { firewall: { enabled: true }, sdn: {} });
    });
    site.edit("luna", (config) =>
      Object.assign(config, { network: { mode: "sdn" }, workers: { wk: { count: 1 } }, addons: {} }),
    );
  });
  after(() => site.remove());

  const firewallOf = (vm: string) => site.world().parts.proxmox?.firewall[`vm/${vm}`]?.rules.length;
  const killedAt = async (rule: Partial<FaultRule>, name = "luna") => {
    const fault: FaultRule = { provider: "proxmoxve", operation: "create", ...rule, kind: "kill" };
    await assert.rejects(
      withPulumi(site, name, (stack, options) => stack.up(options), [fault]),
      /SIGKILL/,
    );
    await hooksEnded();
    await withPulumi(site, name, (stack) => stack.cancel());
  };

  it("creates the SDN zone and the network again that are not in the state", async () => {
    await killedAt({ token: "sdn/controller" }, "shared");
    assert.ok(site.world().parts.proxmox?.sdn.wanted["controller/evpnctl"]);
    await killedAt({ provider: "proxmox", operation: "POST /cluster/sdn/zones" }, "shared");
    assert.deepEqual(await withPulumi(site, "shared", (stack, options) => stack.up(options)), []);
    await killedAt({ provider: "proxmox", operation: "POST /cluster/sdn/vnets" });
    await killedAt({ token: "sdn/subnet" });
  });

  it("creates a VM again that is not in the state", async () => {
    await killedAt({ token: "VmLegacy", subject: "lunacp03" });
    assert.ok(site.world().parts.proxmox?.vms[102013]);
    // A preview does not wait for machines that boot.
    await site.pass(120);
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      const { stdout } = await stack.preview(options);
      assert.match(stdout, /the VM of lunacp03 was left by an interrupted `up` and contains no data/);
    });
    assert.deepEqual(errors, []);
    const mark = site.mark();
    await killedAt({ token: "RulesLegacy", subject: "lunacp03" });
    const events = site.recordsSince(mark).filter(({ subject }) => subject === "vm/102013");
    assert.deepEqual(
      events.map(({ kind }) => kind).filter((kind) => /^vm\.(create|delete)$/.test(kind)),
      ["vm.delete", "vm.create"],
    );
  });

  it("creates firewall rules again that are not in the state", async () => {
    assert.equal(firewallOf("102013"), 1);
    assert.deepEqual(await withPulumi(site, "luna", (stack, options) => stack.up(options)), []);
    assert.equal(firewallOf("102013"), 1);
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual([luna?.changes, luna?.adopted], [[], []]);
  });

  it("protects all resources with the deletion guard", () => {
    const { checkpoint } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
    const resources: { urn: string; type: string; dependencies?: string[] }[] = checkpoint.latest.resources;
    const guard = resources.find(({ type }) => type === "orrery:index:DeletionGuard");
    const covered = new Set(guard?.dependencies);
    const machines = resources.filter(({ type }) => /VmLegacy|RulesLegacy|ConfigurationApply/.test(type));
    assert.equal(machines.length, 12);
    assert.deepEqual(
      machines.filter(({ urn }) => !covered.has(urn)).map(({ urn }) => urn),
      [],
    );
  });
});
