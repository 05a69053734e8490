import assert from "node:assert/strict";
import { byHand, realCopies } from "../support/by-hand.ts";
import { silent, TestSite } from "../support/site.ts";

async function refusalOf(site: TestSite, replacedNode?: string): Promise<string> {
  const mark = site.mark();
  const { stacks } = await site.run("up x --only", silent, { replacedNode, previewFirst: false });
  const harm = site
    .recordsSince(mark)
    .filter(({ kind }) => /^(node\.(drain|delete)|vm\.(delete|renewDisk))$/.test(kind));
  assert.deepEqual(harm, []);
  return stacks[0]?.failure?.causes.map(({ message }) => message).join("\n") ?? "";
}

describe("the last replica of a Longhorn volume in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  before(() => {
    const firewall = { enabled: true, managementRanges: ["10.0.0.0/8"] };
    site.edit("shared", (config) => Object.assign(config, { firewall }));
    return site.deploy("x");
  });
  after(() => site.remove());

  const copies = () => realCopies(site.world())["seaweedfs/seaweedfs"];
  const setWorkers = (...suffixes: number[]) =>
    site.edit("x", (config) => Object.assign(config, { workers: { wk: { suffixes } } }));
  const follow = (hint: string) =>
    byHand(site, "x", async ({ shell, settle }) => {
      await shell(/`(kubectl .*?)`/.exec(hint)?.[1] ?? assert.fail(hint));
      await settle();
    });
  let hint = "";

  it("keeps its node from being replaced or removed, which the preview reports", async () => {
    const reason = /xwk01.* has the only copy of the volumes of seaweedfs\/seaweedfs: move the replicas/;
    assert.match(await refusalOf(site, "xwk01"), reason);
    setWorkers(22);
    assert.match(JSON.stringify(await site.run("preview x --only")), reason);
    const firewall = () =>
      Object.entries(site.world().parts.proxmox?.firewall ?? {}).find(([key]) => key.includes("50021"));
    const before = firewall() ?? assert.fail("no firewall");
    hint = await refusalOf(site);
    assert.deepEqual(firewall(), before);
    assert.match(hint, reason);
    assert.deepEqual(copies(), ["vm/50021"]);
  });

  it("moves with the hint, and can return to the emptied disk of a replaced node", async () => {
    assert.match(hint, /first run `up` with both the old and the new nodes/);
    setWorkers(21, 22);
    await site.succeed("up x --only");
    await follow(hint);
    assert.deepEqual(copies(), ["vm/50022"]);
    const { ok, stacks } = await site.run("up x --only", silent, { replacedNode: "xwk01", previewFirst: false });
    assert.ok(ok, JSON.stringify(stacks[0]?.failure));
    await follow(stacks[0]?.warnings.find((text) => text.includes("Longhorn puts no replicas")) ?? "");
    await follow(hint.replaceAll("xwk01", "xwk02"));
    setWorkers(21);
    await site.succeed("up x --only");
    assert.deepEqual(copies(), ["vm/50021"]);
  });
});

describe("Ceph on four workers and three hosts in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/ceph-copies-on-one-host");
  before(async () => {
    site.edit("x", (config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 180 } }));
    await site.deploy("x");
  });
  after(() => site.remove());

  const setHealth = (ceph: object) =>
    byHand(site, "x", ({ api }) => api.setStatus(api.all("cephclusters")[0] ?? assert.fail(), { ceph }));

  it("keeps the copies of a new pool on different hosts", () =>
    byHand(site, "x", ({ api }) => assert.equal(api.all("cephblockpools")[0]?.spec.failureDomain, "zone")));

  const report = async () => {
    let ceph = { health: "", details: {} };
    await byHand(site, "x", async ({ api, settle }) => {
      await settle();
      ceph = api.all("cephclusters")[0]?.status.ceph;
    });
    return ceph;
  };

  it("is healthy in spite of the type of its keys, so that it raises no alert", async () => {
    const { health, details } = await report();
    assert.ok("AUTH_INSECURE_CLIENT_KEY_TYPE" in details);
    assert.equal(health, "HEALTH_OK");
  });

  it("must recover before a ready node is replaced", async () => {
    await setHealth({ health: "HEALTH_WARN", details: { PG_DEGRADED: {} } });
    assert.match(await refusalOf(site, "xwk02"), /Ceph cluster rook-ceph\/rook-ceph has HEALTH_WARN \(PG_DEGRADED\)/);
    await setHealth({ health: "HEALTH_OK" });
    await site.replace("x", "xwk02");
  });

  it("loses one node in a run, but not two, and none while its operator is stopped", async () => {
    const setCount = (count: number) =>
      site.edit("x", (config) => {
        config.workers = {
          wk: { count, dataDisksGiB: [100] },
          more: { count: 1, firstSuffix: 31, dataDisksGiB: [100] },
        };
      });
    setCount(2);
    assert.match(await refusalOf(site), /move the data off the OSDs of xwk03, xwk04/);
    setCount(3);
    const run = (line: string) => byHand(site, "x", ({ shell }) => shell(line));
    await run("kubectl --namespace rook-ceph scale deployment rook-ceph-operator --replicas=0");
    const hint = await refusalOf(site);
    await run(/Rook has not checked .*? `(kubectl .*?)`/.exec(hint)?.[1] ?? assert.fail(hint));
    await report();
    await site.succeed("up x --only");
    assert.equal((await report()).health, "HEALTH_WARN");
  });
});
