import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { homeCluster, homeShared, lan, ownRanges } from "../../support/home-site.ts";
import { driftOf } from "../days/conditions.ts";
import { byHand } from "../support/by-hand.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { TestSite } from "../support/site.ts";

const claim = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "default" },
  spec: {},
});
const set = (site: TestSite, settings: object) => site.edit("luna", (config) => Object.assign(config, settings));
const objectsOf = (site: TestSite, kind: string) =>
  Object.values(site.world().parts.kubernetes.clusters)
    .flatMap(({ objects }) => Object.values(objects))
    .filter((object) => object.kind === kind);
const policies = (site: TestSite) =>
  objectsOf(site, "PersistentVolume").map(({ spec }) => spec.persistentVolumeReclaimPolicy);
const remaining = async (site: TestSite, line: string) => (await site.succeed(line)).luna.summary.remaining ?? [];
const addClaim = (site: TestSite, name: string) =>
  byHand(site, "luna", ({ api, settle }) => {
    api.apply(claim(name));
    return settle();
  });
/** Runs the command of kubectl in each step. */
const follow = (site: TestSite, entries: { next: string }[]) =>
  byHand(site, "luna", async ({ shell, settle }) => {
    for (const { next } of entries) await shell(/kubectl [^`]*/.exec(next)?.[0] ?? assert.fail(next));
    await settle();
  });

describe("the reclaim policy Retain, in the lab", () => {
  const site = twoNodeSite();
  const setPolicy = (reclaimPolicy: string) =>
    set(site, { addons: { openebs: { settings: { defaultClass: true, reclaimPolicy } } } });
  const says = /volumes of the storage class openebs-hostpath also get the reclaim policy Retain: PVC default\/data$/m;
  before(async () => {
    setPolicy("Delete");
    await site.deploy("luna");
    await addClaim(site, "data");
  });
  after(() => site.remove());

  it("is previewed for existing volumes, and reaches them with plain Pulumi after a failed run", async () => {
    setPolicy("Retain");
    assert.match((await site.succeed("preview luna --only")).luna.warnings.join("\n"), says);
    const faults = [{ provider: "kubectl", argument: "persistentVolumeReclaimPolicy", kind: "error" }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.deepEqual(policies(site), ["Delete"]);
    await site.withEngine("luna", async (stack, options, messages) => {
      await stack.up(options);
      assert.match(messages.map(({ text }) => text).join("\n"), says);
    });
    assert.deepEqual(policies(site), ["Retain"]);
  });

  it("is listed for a volume that an earlier release has left, until the next `up`", async () => {
    site.changeWorld(({ parts }) => {
      for (const { objects } of Object.values(parts.kubernetes.clusters))
        for (const { kind, spec } of Object.values(objects))
          if (kind === "PersistentVolume") spec.persistentVolumeReclaimPolicy = "Delete";
    });
    const left = await remaining(site, "status luna");
    assert.deepEqual(
      [left.map(({ kind, subjects, addon }) => [kind, subjects, addon]), policies(site)],
      [[["reclaim-policy", ["PVC default/data"], "openebs"]], ["Delete"]],
    );
    assert.match((await driftOf(site, "luna")).remaining.join(), /^luna: not in effect for PVC default\/data/);
    const faults = [{ provider: "kubectl", argument: "persistentVolumeReclaimPolicy", kind: "error" }];
    const failed = await site.run("up luna --only", undefined, { faults });
    assert.deepEqual([failed.stacks.at(-1).summary.remaining, policies(site)], [left, ["Delete"]]);
    assert.deepEqual([await remaining(site, "up luna --only"), policies(site)], [[], ["Retain"]]);
  });

  it("stays after a return to Delete, so the volume outlives its PVC", async () => {
    setPolicy("Delete");
    assert.deepEqual(await remaining(site, "up luna --only"), []);
    await byHand(site, "luna", ({ shell }) => shell("kubectl delete pvc data --namespace default"));
    assert.deepEqual(policies(site), ["Retain"]);
  });
});

describe("another storage class for the PVC of an add-on, in the lab", () => {
  const site = twoNodeSite();
  after(() => site.remove());

  it("is refused, because Pulumi would replace the PVC", async () => {
    const setClass = (storageClass: string) =>
      set(site, {
        provided: ["storage-class:other"],
        addons: { openebs: true, seaweedfs: { settings: { storageClass } } },
      });
    setClass("openebs-hostpath");
    await site.deploy("luna");
    setClass("other");
    const { ok, stacks } = await site.run("up luna --only");
    assert.match(JSON.stringify(stacks), /would lose its volume: seaweedfs\/seaweedfs/);
    assert.deepEqual([ok, policies(site)], [false, ["Delete"]]);
  });
});

describe("storage that grows, in the lab", () => {
  let site: TestSite;
  beforeEach(() => {
    site = twoNodeSite();
  });
  afterEach(() => site.remove());

  it("lists the replicas of a single Longhorn node, and starts no rebuild", async () => {
    const extensions = ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
    site.edit("shared", ({ releases: { stable } }) => {
      stable.extensions = [...new Set([...(stable.extensions ?? []), ...extensions])];
    });
    set(site, { addons: { longhorn: true } });
    await site.deploy("luna");
    await addClaim(site, "data");
    set(site, { workers: { wk: { count: 3 } } });
    const left = await remaining(site, "up luna --only");
    assert.deepEqual([left.map(({ kind }) => kind), objectsOf(site, "Replica").length], [["replicas"], 1]);
    assert.deepEqual(await remaining(site, "status luna"), left);
    await follow(site, left);
    const detached = await remaining(site, "status luna");
    assert.match(detached.map(({ reason }) => reason).join(), /^the volume has 1 of its 3 replicas, [^,]*$/);
    await follow(site, detached);
    assert.deepEqual([await remaining(site, "status luna"), objectsOf(site, "Replica").length], [[], 3]);
  });

  it("lists a new disk of Ceph until the operator has restarted", async () => {
    const disks = { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:[1-9]$" };
    const addons = {
      "rook-ceph": true,
      "rook-ceph-cluster": { settings: { disks, blockPools: [{ name: "a", copies: 1 }] } },
    };
    const setDisks = (...dataDisksGiB: number[]) =>
      set(site, { addons, workers: { wk: { count: 1, memoryMiB: 16_384, dataDisksGiB } } });
    const osds = () => objectsOf(site, "Deployment").filter(({ metadata }) => metadata.labels?.app === "rook-ceph-osd");
    setDisks(200);
    assert.deepEqual(await remaining(site, "up luna"), []);
    setDisks(200, 1000);
    const left = await remaining(site, "up luna --only");
    assert.deepEqual([left.map(({ kind, nodes }) => `${kind} ${nodes}`), osds().length], [["unused-disk lunawk01"], 1]);
    await follow(site, left);
    assert.deepEqual([await remaining(site, "status luna"), osds().length], [[], 2]);
  });
});

describe("a downstream cluster with settings that are not in effect, in the lab", () => {
  const site = new TestSite([]);
  after(() => site.remove());
  const write = (stack, config) => writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), stringify({ config }));
  const define = (reclaimPolicy: string) => {
    const media = { network: ownRanges, addons: { openebs: { settings: { defaultClass: true, reclaimPolicy } } } };
    write("x", { "orrery:cluster": homeCluster(media, { network: lan }) });
  };

  it("gets the reclaim policy Retain for its existing volumes", async () => {
    write("shared", { "orrery:shared": homeShared({ pve1: {}, pve2: {} }) });
    define("Delete");
    assert.equal((await site.succeed("up x")).x.summary.remaining, undefined);
    site.changeWorld(({ parts }) => {
      const [, { objects }] = Object.entries(parts.kubernetes.clusters).find(([key]) => key.endsWith("media"));
      const { metadata } = claim("data");
      objects["PersistentVolume.//data"] = {
        ...{ apiVersion: "v1", kind: "PersistentVolume" },
        metadata: { name: "data", annotations: { "pv.kubernetes.io/provisioned-by": "openebs.io/local" } },
        spec: { storageClassName: "openebs-hostpath", persistentVolumeReclaimPolicy: "Delete", claimRef: metadata },
      };
    });
    define("Retain");
    const { summary } = (await site.succeed("up x --only")).x;
    assert.deepEqual(policies(site), ["Retain"]);
    assert.doesNotMatch(JSON.stringify(summary.remaining ?? []), /PVC default/);
  });
});

describe("add-ons that keep their first settings, in the lab", () => {
  const site = twoNodeSite();
  after(() => site.remove());

  it("list a database's PVC of the previous class, and warn about OpenBAO's roles", async () => {
    const setAddons = (storageClass: string, clusters: string[]) =>
      set(site, {
        addons: {
          openebs: { settings: { defaultClass: true, storageClass } },
          "cert-manager": true,
          openbao: { settings: { replicas: 1, selfSetUp: { clusters } } },
          "cloudnative-pg": true,
          powerdns: { settings: { storageClass } },
        },
      });
    setAddons("slow", ["luna"]);
    assert.deepEqual(await remaining(site, "up luna"), []);
    setAddons("fast", ["luna", "terra"]);
    const text = (await site.succeed("up luna --only")).luna.warnings.join("\n");
    assert.match(text, /PVC powerdns\/powerdns-database-1: the volume keeps the storage class slow instead of fast/);
    assert.match(text, /create the AppRole, policy and PKI role cluster-terra/);
  });
});
