/** The guides for a lost VM and for another subnet bring the volumes back that were only on the deleted disks. */
import assert from "node:assert/strict";
import type { Cause } from "../../../src/operations/observed/platform/types.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { deployShop, readShop, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("volumes on a deleted disk", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const lose = (...vms: string[]) => withLab(site, ({ env }) => stopVms(env, vms, "delete"));
  const causesAfter = async (code: number, ...words: string[]): Promise<string[]> => {
    const { stacks } = await runCommand(site, code, ...words);
    const { summary } = stacks.find(({ stack }: { stack: string }) => stack === "luna");
    return summary.platform.causes.map(({ object, reason, next }: Cause) => `${object}: ${reason}; ${next}`);
  };
  const gone = "its only copy was on lunawk01, and the files are gone";
  const ofVolume =
    /^PersistentVolumeClaim shop\/files: (.*); run `.* restore luna --volume shop\/files --at latest.*`$/;
  const ofDatabase =
    /^PersistentVolumeClaim shop\/orders-1: (.*); run `.* restore luna --database shop\/orders --at latest/;
  let key: string;

  before(async () => {
    key = await deployShop(site, { wk: { count: 1 } });
    await writeShop(site, "saved");
    await runCommand(site, 0, "backup", "luna");
  });
  after(() => site.remove());

  it("are named by `up`, `status` and plain Pulumi, once the VM exists again", async () => {
    await lose("lunawk01");
    const causes = await causesAfter(0, "up", "luna", "--only", "--refresh");
    assert.deepEqual([causes[0]?.match(ofVolume)?.[1], causes[1]?.match(ofDatabase)?.[1]], [gone, gone]);
    assert.equal((await readShop(site)).volume, undefined);
    assert.deepEqual(await causesAfter(1, "status", "luna", "--strict"), causes);
    assert.match(
      JSON.stringify(await pulumiCli(site, ["up", "--yes", "--skip-preview", "-s", "luna"])),
      /shop\/files: its only copy was on lunawk01/,
    );
  });

  it("get a new VM without a warning that it may reboot", async () => {
    await lose("lunawk01");
    const { luna } = await site.succeed("up luna --only --refresh", undefined, true);
    assert.doesNotMatch(JSON.stringify(luna), /cannot check which system/);
  });

  it("are named by `recover`, which finds no lost node, and by `backup`, which starts no job for them", async () => {
    const { clusters } = await runCommand(site, 0, "recover", "luna", "--key", key, "--yes");
    assert.match(clusters[0].warnings[0], ofVolume);
    const failure = JSON.stringify(await runCommand(site, 1, "backup", "luna"));
    for (const item of ["volume shop/files", "database shop/orders"])
      assert.ok(failure.includes(`cannot back up ${item}: ${gone}; run `), failure);
  });

  it("return with the printed command, which takes nothing else back in time", async () => {
    const later = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "later", namespace: "shop" } };
    await byHand(site, "luna", async ({ api }) => {
      api.apply(later);
      const claim = api.get("v1", "PersistentVolumeClaim", "files", "shop") ?? assert.fail();
      api.apply({ ...claim, spec: { ...claim.spec, resources: { requests: { storage: "3Gi" } } } });
    });
    await runCommand(site, 0, "restore", "luna", "--volume", "shop/files", "--at", "latest", "--yes");
    assert.equal((await readShop(site)).volume, "saved");
    await byHand(site, "luna", async ({ api }) => {
      assert.ok(api.get("v1", "ConfigMap", "later", "shop"));
      assert.equal(api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.resources.requests.storage, "3Gi");
    });
    assert.match((await causesAfter(1, "status", "luna", "--strict")).join("\n"), ofDatabase);
    await runCommand(site, 0, "restore", "luna", "--database", "shop/orders", "--at", "latest", "--yes");
    assert.deepEqual(await causesAfter(0, "status", "luna", "--strict"), []);
  });

  it("return with `recover`, which creates the VM too", async () => {
    await writeShop(site, "second");
    await runCommand(site, 0, "backup", "luna");
    await lose("lunawk01");
    await runCommand(site, 0, "recover", "luna", "--key", key, "--yes");
    assert.deepEqual(await readShop(site), { volume: "second", database: "second" });
    await byHand(site, "luna", async ({ api }) => assert.ok(api.get("v1", "ConfigMap", "later", "shop")));
    assert.deepEqual(await causesAfter(0, "status", "luna", "--strict"), []);
  });

  it("return in another subnet, with the objects of etcd", async () => {
    await writeShop(site, "third");
    await runCommand(site, 0, "backup", "luna");
    await lose("lunacp01", "lunawk01");
    site.edit("luna", (config) => {
      const ranges = {
        podSubnets: ["fd00:102:240::/56", "10.102.128.0/17"],
        serviceSubnets: ["fd00:102:96::/112", "10.102.96.0/24"],
      };
      const nodes = { nodeSubnets: ["fd00:20::/64", "192.168.20.0/24"], gateways: ["fd00:20::1", "192.168.20.1"] };
      config.network = { mode: "external", ...nodes, vip: "fd00:20::10", ...ranges };
    });
    await runCommand(site, 0, "recover", "luna", "--key", key, "--etcd", "latest", "--yes");
    assert.deepEqual(await readShop(site), { volume: "third", database: "third" });
    await byHand(site, "luna", async ({ api, shell }) => {
      assert.ok(api.get("v1", "ConfigMap", "later", "shop"));
      assert.match(JSON.stringify(await shell("kubectl get nodes -o json")), /192\.168\.20\.21/);
    });
  });
});
