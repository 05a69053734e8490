/** The cluster is bare metal with one control plane. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { secretsBundleOf } from "../../../src/features/import/operations/secrets-bundle.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import type { RealCluster } from "./support/cluster.ts";
import { describeDriver, driver } from "./support/driver.ts";
import { controlPlane, createPlainCluster, inSite, plainNodes, registryPassword } from "./support/plain-cluster.ts";
import { realCluster } from "./support/suite.ts";

const { address } = controlPlane;

// A driver that builds Talos has one version.
const { release } = await describeDriver();

for (const talos of release.talos ? [release.talos] : ["v1.14.1", "v1.13.9"]) {
  describe(`a cluster from plain talosctl on real Talos ${talos}`, () => {
    let cluster: RealCluster;
    let folder: string;
    let created: { identity: string[]; boots: string[] };

    const talosctl = (line: string) => inSite(cluster, talosctlPath(talos, true), line);
    const configurations = () => Promise.all(plainNodes.map((node) => cluster.configurationOf(node.address)));
    const importCluster = () =>
      cluster.dataCenter.command(`import luna --talosconfig ${folder}/talosconfig --node ${address}`);

    /** Returns what changes if the cluster is lost or created again, and if a node reboots. */
    async function observe(): Promise<typeof created> {
      const identity = [
        await cluster.kubectl("get", "namespace", "kube-system", "-o", "jsonpath={.metadata.uid}"),
        await cluster.talosctl(address, "etcd", "members"),
        secretsBundleOf(await cluster.configurationOf(address), controlPlane.name),
      ];
      return { identity, boots: await Promise.all(plainNodes.map((node) => cluster.bootOf(node.address))) };
    }

    before("creates the cluster without Orrery", async () => {
      cluster = await realCluster({}, talos);
      folder = cluster.site.folder;
      await cluster.open();
      rmSync(join(folder, "Pulumi.luna.yaml"));
      // `RealCluster` reads the stack file, which only the import writes.
      Object.defineProperty(cluster, "facts", { value: { nodes: [], release: { talos } } });
      await createPlainCluster(cluster, talos);
      created = await observe();
    });

    it("is imported without any change, and the preview shows no reboot", async () => {
      const running = await configurations();
      await cluster.succeed("up shared");
      const { ok, stacks, file } = await importCluster();
      assert.deepEqual([ok, stacks, file], [true, ["luna"], "Pulumi.luna.yaml"]);
      assert.ok(!cluster.site.read("Pulumi.luna.yaml").includes(registryPassword));
      assert.doesNotMatch((await cluster.succeed("preview luna --only")).upgrade ?? "", /(?<!without a )reboot/);
      assert.deepEqual([await configurations(), await observe()], [running, created]);
    });

    it("keeps its data, keys and settings in the first up, which reboots nothing and leaves no changes", async () => {
      await cluster.succeed("up luna --only");
      assert.deepEqual(await observe(), created);
      for (const running of await configurations()) {
        for (const text of [registryPassword, "tcp_keepalive_time"]) assert.ok(running.includes(text), text);
      }
      await cluster.kubectl("get", "daemonset", "-n", "kube-system", "kube-flannel", "kube-proxy");
      assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
    });

    it("leaves Orrery as docs/import.md describes, and gets its lost state back", async () => {
      const own = `--talosconfig .orrery/luna/talosconfig -n ${address}`;
      writeFileSync(join(folder, "node.yaml"), await talosctl(`${own} get machineconfig v1alpha1 -o jsonpath={.spec}`));
      await talosctl("gen secrets --from-controlplane-config node.yaml");
      assert.deepEqual(parse(readFileSync(join(folder, "secrets.yaml"), "utf8")), parse(created.identity[2] ?? ""));
      for (const stack of ["luna", "shared"]) {
        await inSite(cluster, "pulumi", `stack rm ${stack} --force --preserve-config --yes`);
      }
      assert.ok(existsSync(join(folder, "Pulumi.luna.yaml")));
      await talosctl(`${own} apply-config --file node.yaml --dry-run`);

      const { ok, stacks, warnings } = await importCluster();
      assert.deepEqual([ok, stacks, warnings], [true, ["shared", "luna"], []]);
      assert.deepEqual((await cluster.succeed("preview luna")).changes, []);
      assert.deepEqual(await observe(), created);
    });

    after(async function () {
      await cluster.dataCenter.close();
      if (process.env.ORRERY_TALOS_KEEP || this.test?.parent?.tests.some((test) => test.isFailed())) {
        if (!process.env.ORRERY_TALOS_SANDBOX) console.log(`The nodes keep running; their site is ${folder}.`);
        return;
      }
      for (const { name } of plainNodes) await driver("remove", name);
      cluster.site.remove();
    });
  });
}
