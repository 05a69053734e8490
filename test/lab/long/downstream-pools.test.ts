import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { homeCluster, homeShared, lan, ownRanges } from "../../support/home-site.ts";
import { TestSite } from "../support/site.ts";

for (const writeAs of ["cluster-api", "tenant-cluster"]) {
  describe(`pools on a LAN and on hosts with local disks, as ${writeAs}`, () => {
    const site = new TestSite([]);
    after(() => site.remove());
    const write = (stack, config) => writeFileSync(join(site.folder, `Pulumi.${stack}.yaml`), stringify({ config }));
    const define = (pools, allowDataLoss = []) => {
      const media = { network: ownRanges, controlPlanes: { memoryMiB: 4096 }, workers: { wk: {}, ...pools } };
      write("x", { "orrery:cluster": { ...homeCluster(media, { network: lan, writeAs }), allowDataLoss } });
    };
    const vms = () =>
      Object.values(site.world().parts.proxmox.vms).filter(({ config }) => config.name.startsWith("media-"));
    const names = (isBig) =>
      vms()
        .map(({ config }) => config.name)
        .filter((name) => name.includes("-big-") === isBig);

    it("are spread over the hosts", async () => {
      write("shared", { "orrery:shared": homeShared({ pve1: {}, pve2: {} }) });
      define({ big: { memoryMiB: 12_288 } });
      await site.succeed("up x");
      assert.deepEqual(
        vms()
          .map(({ host, config }) => `${host} ${config.memory.dedicated}`)
          .sort(),
        ["pve1 12288", "pve1 4096", "pve1 8192", "pve2 8192"],
      );
      assert.deepEqual(
        vms()
          .map(({ address }) => address)
          .sort(),
        [101, 102, 103, 104].map((last) => `192.168.7.${last}`),
      );
    });

    it("only replace the machines of the pool that changes", async () => {
      const [[big], others] = [true, false].map(names);
      define({ big: {} });
      const { x } = await site.succeed("up x --only");
      assert.match(String(x.warnings), new RegExp(`one at a time: ${big} \\(change of memoryMiB\\)`));
      assert.deepEqual([names(true).length, names(true).includes(big), names(false)], [1, false, others]);
    });

    it("are only removed with their data on request", async () => {
      const [[big], others] = [true, false].map(names);
      site.changeWorld(({ parts }) => {
        const [, { objects }] = Object.entries(parts.kubernetes.clusters).find(([key]) => key.endsWith("media"));
        const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [big] }];
        const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
        const spec = { local: { path: "/var/library" }, nodeAffinity, persistentVolumeReclaimPolicy: "Retain" };
        objects["PersistentVolume.//library"] = {
          apiVersion: "v1",
          kind: "PersistentVolume",
          metadata: { name: "library" },
          spec,
        };
      });
      define({});
      const { stacks } = await site.run("up x --only", undefined, { previewFirst: false });
      assert.match(JSON.stringify(stacks[0].failure), /media-workers-big is removed.*only copy .* library/);
      assert.deepEqual(stacks[0].changes, []);
      define({}, [`downstream/media/${big}`]);
      await site.succeed("up x --only");
      await site.pass(300);
      assert.deepEqual([true, false].map(names), [[], others]);
    });
  });
}
