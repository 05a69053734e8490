import assert from "node:assert/strict";
import type { Management } from "../../../../../../src/operations/managed/downstream-cluster.ts";
import { readDownstreamCluster } from "../../../../../../src/operations/managed/downstream-cluster.ts";

describe("the reader of a downstream cluster", () => {
  const machine = (name: string, status: object, labels = {}) => ({ metadata: { name, labels }, spec: {}, status });
  const at = (address: string) => [
    { type: "Hostname", address: "vm" },
    { type: "InternalIP", address },
  ];
  const items = [
    machine("a", { nodeRef: { name: "vm-a" }, addresses: at("192.0.2.1") }, { "cluster.x-k8s.io/control-plane": "" }),
    machine("booting", { addresses: at("192.0.2.2") }),
    machine("pending", {}),
  ];
  const management = (secrets: Record<string, object>): Management => ({
    talos: "v1.13.0",
    kubectl: async (_, type, name = "") => JSON.stringify(type === "secret" ? secrets[name] : { items }) ?? "",
  });

  it("lists the machines that have an address, by the names of their nodes, or else of their VMs", async () => {
    assert.deepEqual((await readDownstreamCluster(management({}), "media")).nodes, [
      { name: "vm-a", address: "192.0.2.1", role: "controlplane" },
      { name: "vm", address: "192.0.2.2", role: "worker" },
    ]);
  });

  it("keeps the credentials that it has read, and names missing ones", async () => {
    const secrets: Record<string, object> = { "media-talosconfig": { data: { talosconfig: btoa("contexts: {}") } } };
    const cluster = await readDownstreamCluster(management(secrets), "media");
    await cluster.talosconfig();
    delete secrets["media-talosconfig"];
    assert.equal(await cluster.talosconfig(), "contexts: {}");
    await assert.rejects(async () => cluster.storedKubeconfig?.(), /cluster media has no kubeconfig/);
  });
});
