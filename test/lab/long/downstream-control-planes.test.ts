import assert from "node:assert/strict";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { driftOf } from "../days/conditions.ts";
import { TestSite } from "../support/site.ts";

describe("the control planes of a downstream cluster", () => {
  const site = new TestSite(["shared", "sol"]);
  const define = (media: object): void =>
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {}, allowDataLoss: [] });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 1, ...media } },
      };
    });
  const flag = (name: string) => ({ patches: [{ cluster: { apiServer: { extraArgs: { [name]: "2h" } } } }] });
  const planes = (): string[] =>
    Object.values(site.world().parts.proxmox?.vms ?? {}).flatMap(({ config }) =>
      config.name.startsWith("media-control-plane") ? config.name : [],
    );
  const isPaused = (): boolean =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .some(({ metadata }) => metadata.annotations?.["cluster.x-k8s.io/paused"] !== undefined);
  const up = () => site.succeed("up sol --only");
  async function failure(...faults: FaultRule[]): Promise<string> {
    const { stacks } = await site.run("up sol --only", undefined, { faults });
    assert.equal(stacks[0]?.result, "failed");
    return JSON.stringify(stacks[0]?.failure);
  }
  /** The provider runs again, and changes nothing. */
  async function assertSettled(expected: string[]): Promise<void> {
    assert.equal(isPaused(), false);
    await site.pass(600);
    assert.deepEqual(planes(), expected);
    const members = Object.values(site.world().parts.talos?.etcd ?? {}).flatMap((etcd) => etcd.members);
    assert.deepEqual(
      members.flatMap(({ name }) => (name.startsWith("media") ? name : [])),
      expected,
    );
  }
  async function assertReplaced(old: string[]): Promise<void> {
    assert.equal(planes().length, 1);
    assert.ok(!old.includes(planes()[0] ?? ""));
    await assertSettled(planes());
  }

  before(async () => {
    define({});
    await site.deploy("sol");
  });
  after(() => site.remove());

  it("survive a mistyped flag", async () => {
    const old = planes();
    define(flag("event-tll"));
    assert.match(await failure(), /does not work: the API server on .*CrashLoopBackOff.*it was removed/);
    await assertSettled(old);
    assert.ok(site.files().some((file) => /snapshots\/sol\/media\/media-.*\.db\.enc$/.test(file)));
  });

  it("lose their new machine again if an interrupted change is reverted", async () => {
    const old = planes();
    await failure({ kind: "kill", provider: "kubectl", argument: "create --filename", skip: 2, times: 1 });
    await site.pass(600);
    assert.equal(planes().length, 2);
    const unfinished = /replacement of control plane nodes in the downstream cluster media has not finished.* up sol/;
    assert.match(String((await site.succeed("status sol")).sol?.warnings), unfinished);
    assert.match(String((await driftOf(site, "sol")).drift), unfinished);
    const [added = ""] = planes().filter((name) => !old.includes(name));
    site.changeWorld(({ parts }) => {
      const [, { objects }] =
        Object.entries(parts.kubernetes?.clusters ?? {}).find(([key]) => key.endsWith("media")) ?? assert.fail();
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [added] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      objects["PersistentVolume.//library"] = {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name: "library" },
        spec: { local: { path: "/var/library" }, nodeAffinity, persistentVolumeReclaimPolicy: "Retain" },
      };
    });
    define({});
    assert.match(await failure(), /revert of an interrupted change.*only copy .* library/);
    site.edit("sol", (config) => Object.assign(config, { allowDataLoss: [`downstream/media/${added}`] }));
    await up();
    await assertSettled(old);
  });

  it("keep the old machine until it has left a slow etcd", async () => {
    const old = planes();
    define(flag("event-ttl"));
    const slow = (argument: string): FaultRule => ({
      kind: "error",
      argument,
      message: "etcdserver: request timed out",
    });
    assert.match(await failure(slow("etcd leave"), slow("etcd remove-member")), /was not removed: .*timed out/);
    await site.pass(600);
    assert.equal(planes().length, 2);
    await up();
    await assertReplaced(old);
    assert.ok(site.files().some((file) => /snapshots\/sol-.*\.db\.enc$/.test(file)));
  });

  it("can be listed in replace, even an only one", async () => {
    const old = planes();
    define({ ...flag("event-ttl"), replace: old });
    await up();
    await assertReplaced(old);
  });

  it("are only left to their provider on request if this computer cannot reach them", async () => {
    const old = planes();
    const closed: FaultRule = { kind: "error", provider: "talosctl", argument: "10.10.40.", message: "i/o timeout" };
    const requireReady = (value: boolean): void =>
      site.edit("sol", (config) => Object.assign(config, { rollout: { ...config.rollout, requireReady: value } }));
    define({ ...flag("event-ttl"), cores: 2 });
    assert.match(await failure(closed), /cannot reach port 50000.*`requireReady: false` under `rollout`/);
    await assertSettled(old);
    requireReady(false);
    const unread: FaultRule = { ...closed, provider: "kubectl", argument: "get persistentvolumes" };
    const { stacks } = await site.run("up sol --only", undefined, { faults: [closed, unread] });
    assert.match(String(stacks[0]?.warnings), /media-machines checks them instead/);
    assert.equal(stacks[0]?.failure, undefined);
    requireReady(true);
    await assertReplaced(old);
  });

  it("shrink and change in a TenantCluster, whose provider deletes none", async () => {
    define({ ...flag("event-ttl"), writeAs: "tenant-cluster", controlPlanes: 3 });
    await up();
    const old = planes();
    assert.equal(old.length, 3);
    const mark = site.mark();
    define({ writeAs: "tenant-cluster" });
    await up();
    await assertReplaced(old);
    assert.deepEqual(site.recordsSince(mark, "machine.scale-down"), []);
  });

  it("get the next minor version, although the new scheduler waits until the old API server is gone", async () => {
    const old = planes();
    site.edit("shared", ({ releases }) => {
      releases.next = { ...releases.stable, kubernetes: "1.36.8" };
    });
    await site.succeed("up shared");
    define({ writeAs: "tenant-cluster", release: "next" });
    await up();
    await assertReplaced(old);
  });
});
