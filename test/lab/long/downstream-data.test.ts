import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { newestRevision, writeRevision } from "../../../src/lab/kubernetes/helm.ts";
import { World } from "../../../src/lab/world/world.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("a downstream cluster with a local volume", () => {
  const site = new TestSite(["shared", "sol"]);
  const machines = (): string[] =>
    Object.values(site.world().parts.proxmox?.vms ?? {})
      .flatMap(({ config }) => (config.name.startsWith("media-") ? config.name : []))
      .sort();
  const define = (media: object, allowDataLoss: string[] = []): void =>
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {}, allowDataLoss });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, workers: 1, ...media } },
      };
    });
  let worker = "";
  before(async () => {
    define({});
    await site.deploy("sol");
    worker = machines()[1] ?? "";
    site.changeWorld(({ parts }) => {
      const [, { objects }] =
        Object.entries(parts.kubernetes?.clusters ?? {}).find(([key]) => key.endsWith("media")) ?? assert.fail();
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [worker] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      objects["PersistentVolume.//library"] = {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name: "library" },
        spec: { local: { path: "/var/library" }, nodeAffinity, persistentVolumeReclaimPolicy: "Retain" },
      };
    });
  });
  after(() => site.remove());

  async function assertRefused(cause: string): Promise<void> {
    const { stacks } = await site.run("up sol --only", undefined, { previewFirst: false });
    assert.match(
      JSON.stringify(stacks[0]?.failure ?? ""),
      new RegExp(`${cause}.*${worker}: it has the only copy .* library`),
    );
    assert.deepEqual(stacks[0]?.changes, []);
  }

  it("is found by status and exec", () => {
    const main = [join(projectFolder, "src/cli/main.ts"), "--lab", "--folder", site.folder];
    const orrery = (line: string): string => {
      const output = execFileSync(process.execPath, [...main, ...line.split(" ")], { encoding: "utf8" });
      checkOutput(output);
      return output;
    };
    assert.match(orrery("status media"), new RegExp(`^sol: healthy.*media: ${worker} is ready`, "ms"));
    assert.match(orrery("exec --stack sol/media kubectl get nodes"), new RegExp(worker));
    assert.match(orrery("exec --stack media talosctl etcd members"), /media-control-plane-.*10\.10\.40\.17/);
  });

  it("keeps its machines if they are resized", async () => {
    define({ cores: 2 });
    await assertRefused("change of numCores");
  });

  it("keeps a machine that replace lists", async () => {
    define({ replace: [worker], unhealthyAfterSeconds: 90 });
    await assertRefused("listed in `replace`");
  });

  it("can become a TenantCluster, which is guarded too", async () => {
    define({ writeAs: "tenant-cluster" });
    await site.succeed("up sol --only");
    define({ writeAs: "tenant-cluster", workers: 2 });
    const { sol } = await site.succeed("preview sol --only");
    assert.deepEqual(sol?.effects ?? [], []);
    site.edit("shared", (config) => Object.assign(config, { ntpServers: ["ntp.example.net"] }));
    define({ writeAs: "tenant-cluster" });
    await assertRefused("change of machine.time.servers");
  });

  it("gets new machines if allowDataLoss names the worker, and the review shows them", async () => {
    define({ writeAs: "tenant-cluster" }, [`downstream/media/${worker}`]);
    const { text } = previewMarkdown(await site.run("preview sol --only"));
    assert.match(text, /\| 2 replaced \|.*Deleted.*library.*Downstream clusters.*replaces machines/s);
    await site.succeed("up sol --only");
    await site.pass(900);
    assert.ok(!machines().includes(worker));
  });

  it("keeps a deleted machine that the loop cannot judge, until `up` has seen that its volume is on a server", async () => {
    const name = machines()[1] ?? "";
    const upWith = async (volumeAttributes: object): Promise<string> => {
      site.changeWorld((state) => {
        for (const [key, cluster] of Object.entries(state.parts.kubernetes.clusters)) {
          const api = new ClusterApi(new World(state, () => undefined), cluster);
          api.delete("v1", "PersistentVolume", "library");
          const spec = { csi: { driver: "my.csi", volumeAttributes }, persistentVolumeReclaimPolicy: "Retain" };
          if (key.endsWith("media"))
            api.apply({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "nas" }, spec });
          else api.delete("cluster.x-k8s.io/v1beta2", "Machine", name, "media");
        }
      });
      await site.pass(300);
      assert.ok(machines().includes(name));
      return String((await site.succeed("up sol --only")).sol?.warnings);
    };
    assert.match(await upWith({}), /will not release the machine .* my\.csi/);
    assert.doesNotMatch(await upWith({ server: "192.0.2.9" }), /release/);
    await site.pass(900);
    assert.ok(!machines().includes(name));
  });

  it("keeps a chart that was upgraded by hand, if new values would take it back too far", async () => {
    site.changeWorld((state) => {
      const [, media] = Object.entries(state.parts.kubernetes.clusters).find(([key]) => key.endsWith("media"));
      const api = new ClusterApi(new World(state, () => undefined), media);
      const release = { name: "cilium", namespace: "kube-system", chart: "" };
      const chart = { name: "cilium", version: "1.23.0", workloads: () => [], definitions: {} };
      writeRevision(api, release, chart, newestRevision(api, release).revision + 1, "deployed");
    });
    await site.succeed("preview sol --only");
    define({ writeAs: "tenant-cluster", addons: { cilium: { values: { debug: { enabled: true } } } } });
    await assert.rejects(site.succeed("up sol --only"), /cluster media has cilium 1\.23\.0/);
  });
});
