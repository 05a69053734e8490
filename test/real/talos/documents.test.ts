import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster(smallCluster, "v1.14.1");

const sysctl = async (name: string) =>
  (await cluster.talosctl("lunawk01", "read", `/proc/sys/net/ipv4/${name}`)).trim();

async function assertNoChanges(): Promise<void> {
  assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
}

describe("a new cluster on real Talos 1.14", () => {
  deployForSuite(cluster);

  it("has the documents of that version instead of the older keys, and no changes", async () => {
    await cluster.assertComplete();
    const documents = parseAllDocuments(await cluster.configurationOf("lunacp01")).map((each) => each.toJS());
    for (const wanted of ["KubeletConfig", "KubeAPIServerConfig", "DiscoveryIdentityConfig"]) {
      assert.ok(
        documents.some(({ kind }) => kind === wanted),
        wanted,
      );
    }
    const main = documents.find(({ kind }) => kind === undefined);
    assert.deepEqual([main.machine.kubelet, main.cluster.apiServer, main.cluster.id], Array(3).fill(undefined));
    assert.equal((await cluster.nodes()).lunawk01.status.nodeInfo.osImage, "Talos (v1.14.1)");
    await assertNoChanges();
  });

  it("applies patches with new documents and with older keys, without a reboot", async () => {
    const boots = await cluster.boots();
    const patches = [
      { apiVersion: "v1alpha1", kind: "SysctlConfig", params: { "net.ipv4.tcp_keepalive_time": "601" } },
      { apiVersion: "v1alpha1", kind: "KubeletConfig", config: { maxPods: 151 } },
      { machine: { sysctls: { "net.ipv4.tcp_keepalive_probes": "7" }, nodeLabels: { "example.net/rack": "a" } } },
    ];
    const flag = { cluster: { apiServer: { extraArgs: { "event-ttl": "2h" } } } };
    cluster.edit((config) => {
      config.machine.patches = [...(config.machine.patches ?? []), ...patches];
      config.controlPlanes.patches = [flag];
    });
    await cluster.succeed("up luna --only");
    assert.deepEqual([await sysctl("tcp_keepalive_time"), await sysctl("tcp_keepalive_probes")], ["601", "7"]);
    await within(60, async () => {
      const { metadata, status } = (await cluster.nodes()).lunawk01;
      assert.deepEqual([status.capacity.pods, metadata.labels["example.net/rack"]], ["151", "a"]);
    });
    const pod = await cluster.kubectl("get", "pod", "-n", "kube-system", "kube-apiserver-lunacp01", "-o", "json");
    assert.match(pod, /--event-ttl=2h/);
    assert.deepEqual(await cluster.boots(), boots);
    await assertNoChanges();
  });
});
