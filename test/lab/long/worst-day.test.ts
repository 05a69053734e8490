/** `recover` for sol on new hosts, with data. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Recovery } from "../../../src/features/backups/cli/recover/outcome.ts";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { LabBucket } from "../../../src/lab/s3/buckets.ts";
import { openbaoData } from "../../../src/lab/vault/snapshots.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand, runUntil } from "../support/command-line.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";

const claim = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "shop" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});

describe("sol after the loss of its hosts and of the laptop", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared", "sol"]);
  const lab = join(site.folder, ".orrery/lab");
  const backups = () => new LabBucket(lab, "backups").list().map((each) => each.key);
  const volumeOf = (api: ClusterApi): string =>
    api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.volumeName;
  const rowsOf = (api: ClusterApi) => dataOf(api, api.all("clusters.postgresql.cnpg.io")[0] ?? assert.fail()).rows;
  let key: string;
  let saved: { backups: string[]; openbao?: string };

  /** Runs `recover`, and kills it with its engine as soon as it has reached a step. */
  async function killAt(isReached: () => boolean): Promise<void> {
    const { code, output } = await runUntil(site, ["recover", "--key", key], isReached);
    assert.equal(code, null, output);
  }

  before(async () => {
    key = await addBucket(site);
    site.edit("sol", (config) => {
      Object.assign(config, { domain: "sol.example.net", backup: { volumes: ["shop/files"] } });
      Object.assign(config.addons as object, {
        openebs: { settings: { defaultClass: true } },
        "cloudnative-pg": true,
        powerdns: true,
        openbao: { settings: { selfSetUp: {} } },
        shop: { manifests: [claim("files"), claim("cache")] },
      });
    });
    await site.succeed("up");
    let openbao: string | undefined;
    await byHand(site, "sol", async ({ api, settle }) => {
      await settle();
      api.world.part("volumeFiles", () => ({}))[volumeOf(api)] = { "a.jpg": "photo" };
      rowsOf(api).push("zone");
      openbao = openbaoData(api) ?? assert.fail();
      api.world.touch();
    });
    await site.pass(86_400);
    await byHand(site, "sol", async ({ settle }) => settle());
    assert.equal((await runCommand(site, 0, "backup", "sol")).data.length, 4);
    saved = { backups: backups(), openbao };
    await loseEverything(site);
  });
  after(() => site.remove());

  const steps: Record<string, () => boolean> = {
    "restores the states": () => existsSync(join(lab, "state/.pulumi/stacks/orrery/sol.json")),
    "deploys shared": () => JSON.stringify(site.world().parts.proxmox?.files).includes("talos-"),
    "creates the VMs": () => Object.keys(site.world().parts.proxmox?.vms ?? {}).length > 1,
    "starts etcd": () => Object.keys(site.world().parts.kubernetes?.clusters ?? {}).length > 0,
    "restores the data": () => Object.keys(site.world().parts.databases ?? {}).length > 0,
  };
  for (const [step, isReached] of Object.entries(steps)) {
    it(`continues until it is killed while it ${step}`, () => killAt(isReached));
  }

  it("comes back with its data, and names what is lost", async () => {
    const { clusters }: Recovery = await runCommand(site, 0, "recover", "--key", key);
    const items = (list: { item: string }[] = []) => list.map(({ item }) => item).sort();
    assert.deepEqual(items(clusters[0]?.restored), [
      "database powerdns/powerdns-database",
      "openbao openbao/openbao",
      "secret cert-manager/cluster-ca",
      "volume shop/files",
    ]);
    assert.deepEqual(items(clusters[0]?.missing), [
      "data of the downstream cluster dev",
      "data of the downstream cluster media",
      "objects that are in neither Git nor the stack file",
      "volume shop/cache",
    ]);
    await byHand(site, "sol", async ({ api, settle }) => {
      await settle();
      const files = api.world.state.parts.volumeFiles?.[volumeOf(api)];
      assert.deepEqual([files, rowsOf(api), openbaoData(api)], [{ "a.jpg": "photo" }, ["zone"], saved.openbao]);
      assert.equal(api.all("nodes").length, 6);
    });
  });

  it("has nothing left to do, and keeps the old backups after the next jobs", async () => {
    await site.pass(86_400);
    const { clusters }: Recovery = await runCommand(site, 0, "recover", "--key", key);
    assert.deepEqual(clusters, [{ cluster: "sol", action: "none", warnings: [] }]);
    assert.equal((await site.run("status sol")).recoveryFile?.state, "current");
    assert.deepEqual(new Set(saved.backups).difference(new Set(backups())), new Set());
  });
});
