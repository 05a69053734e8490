import assert from "node:assert/strict";
import type { Open } from "../../support/foreign.ts";
import { byHand, realCopies } from "../support/by-hand.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("a cluster of three nodes with Longhorn, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const set = (changes: object) => site.edit("x", (config) => Object.assign(config, changes));
  const copies = () => realCopies(site.world())["seaweedfs/seaweedfs"];
  const setOfflineHosts = (...offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  const markHost = (offline: boolean) =>
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts.pve3, { offline }));
  const warningsOf = async (line: string) => (await site.succeed(line)).x?.warnings.join("\n") ?? "";

  async function refusal(): Promise<string> {
    const mark = site.mark();
    const { stacks } = await site.run("up x --only");
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(node|vm|etcd)\./.test(kind)),
      [],
    );
    return stacks[0]?.failure?.causes.map(({ message }) => message).join("\n") ?? "";
  }

  before(async () => {
    const firewall = { enabled: true, managementRanges: ["10.0.0.0/8"] };
    site.edit("shared", (config) => Object.assign(config, { firewall }));
    set({ controlPlanes: { count: 3 }, workers: {}, rollout: { healthTimeoutSeconds: 240 } });
    await site.deploy("x");
  });
  after(() => site.remove());

  it("mentions none of Longhorn's disruption budgets in the preview of a resize", async () => {
    await byHand(site, "x", ({ api }) =>
      assert.ok(api.get("policy/v1", "PodDisruptionBudget", "instance-manager-xcp01", "longhorn-system")),
    );
    set({ controlPlanes: { count: 3, cores: 6 } });
    const warnings = await warningsOf("preview x --only");
    set({ controlPlanes: { count: 3 } });
    assert.doesNotMatch(warnings, /budget|Longhorn/i);
  });

  it("only reserves its control planes after the replicas have moved to workers", async () => {
    set({ workers: { wk: { count: 1 } } });
    const hint = await refusal();
    assert.match(
      hint,
      /start on xcp01, xcp02, xcp03, with replicas of seaweedfs\/seaweedfs; set `scheduleOnControlPlanes: true` under `machine`.*first add nodes/,
    );
    set({ workers: { wk: { count: 3 } }, machine: { scheduleOnControlPlanes: true } });
    await site.succeed("up x --only");
    await byHand(site, "x", async ({ shell, settle }) => {
      for (const [, command = ""] of hint.matchAll(/`(kubectl .*?)`/g)) await shell(command);
      await settle();
    });
    set({ machine: { scheduleOnControlPlanes: false } });
    assert.doesNotMatch(await warningsOf("up x --only"), /Longhorn|longhorn/);
    assert.deepEqual(copies(), ["vm/50021", "vm/50022", "vm/50023"]);
  });

  it("is upgraded with two of three replicas while a worker is offline", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["xwk03"]));
    await site.pass(200);
    set({ overrides: { xwk03: { offline: true } } });
    site.edit("shared", ({ releases }: Open) => releases.stable.extensions.push("siderolabs/intel-ucode"));
    const mark = site.mark();
    assert.match(
      await warningsOf("up x"),
      /while xwk03 is offline, Longhorn has nodes for only 2 of 3 replicas of seaweedfs\/seaweedfs/,
    );
    assert.equal(site.recordsSince(mark, "node.drain").length, 5);
  });

  it("exchanges the control plane of an offline host, and deletes its VM after the repair", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["xcp03"]));
    setOfflineHosts("pve3");
    const overrides = {
      xwk03: { offline: true },
      xcp01: { host: "pve1" },
      xcp02: { host: "pve2" },
      xcp04: { host: "pve1" },
    };
    set({ controlPlanes: { suffixes: [11, 12, 14] }, overrides });
    assert.match(await refusal(), /cannot delete the VM of xcp03, .*set `offline: true` under `proxmox.hosts.pve3`/);
    markHost(true);
    assert.match(await warningsOf("up x"), /VM 50013 of the removed node xcp03 stays on pve3/);
    assert.equal((await site.succeed("up x --only --refresh")).x?.result, "unchanged");

    setOfflineHosts();
    markHost(false);
    await site.succeed("up x");
    assert.equal(site.world().parts.proxmox?.vms[50013], undefined);
    await byHand(site, "x", ({ api }) => assert.equal(api.get("v1", "Node", "xcp03"), undefined));
  });
});
