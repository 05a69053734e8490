import assert from "node:assert/strict";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { configurationText } from "../../../../src/operations/configuration/configuration-text.ts";
import { publicRecord } from "../../../../src/operations/configuration/public-values.ts";
import {
  printableManifests,
  supplyManifests,
  withPlannedManifests,
} from "../../../../src/operations/upgrade/bootstrap-manifests.ts";
import { parseDocuments } from "../../../../src/talos/config/configuration-diff.ts";
import { FakeTools } from "../fake-tools.ts";

describe("the manifests before an upgrade of Kubernetes", () => {
  const url = "https://example.net/a.yaml";
  const supplied = (running: object[], next: object[]) =>
    parseDocuments(withPlannedManifests(configurationText(running), configurationText(next)) ?? "");
  const main = (version: string, cluster = {}) => ({
    cluster: { apiServer: { image: version }, proxy: { image: version }, ...cluster },
  });

  const settings = {
    network: { cni: { name: "custom", urls: [url] } },
    externalCloudProvider: { enabled: true, manifests: [url] },
    extraManifests: [url],
    extraManifestHeaders: { Accept: "text/yaml" },
    inlineManifests: [{ name: "a", contents: "kind: Namespace" }],
    coreDNS: { disabled: true },
  };
  for (const [key, value] of Object.entries(settings)) {
    it(`follow cluster.${key}, while the versions stay`, () => {
      assert.deepEqual(supplied([main("1")], [main("2", { [key]: value })]), [main("1", { [key]: value })]);
      assert.deepEqual(supplied([main("1", { [key]: value })], [main("2")]), [main("1")]);
      assert.deepEqual(supplied([main("1", { [key]: value })], [main("2", { [key]: value })]), []);
    });
  }

  it("follow the documents of Talos 1.14", () => {
    const inline = (manifest: string) => ({ kind: "KubeInlineManifestConfig", name: "a", manifest });
    const proxy = (image: string) => ({ kind: "KubeProxyConfig", image });
    const running = [{}, proxy("1"), inline("old"), { kind: "KubeExternalManifestConfig", name: "b", url }];
    assert.deepEqual(supplied(running, [{}, proxy("2"), inline("new")]), [{}, proxy("1"), inline("new")]);
  });

  it("change the form of the network as a whole, so that the removal of a CNI's URL does not start Flannel", () => {
    const podSubnets = ["10.244.0.0/16"];
    const manager = (image: string) => ({ kind: "KubeControllerManagerConfig", image });
    const older = (version: string) => [
      main(version, { network: { ...settings.network, podSubnets } }),
      { ...manager(version), extraArgs: { "node-cidr-mask-size-ipv4": "25" } },
    ];
    const network = { kind: "KubeNetworkConfig", podSubnets, nodeCIDRMaskSizeIPv4: 25 };
    const newer = (version: string) => [main(version), manager(version), network];
    assert.deepEqual(supplied(older("1"), newer("2")), newer("1"));
    assert.deepEqual(supplied(newer("1"), older("2")), older("1"));
  });

  it("are only named if a patch has them in plain text", () => {
    const text = configurationText([main("1", { extraManifests: [url, "https://example.net/s3cret/b.yaml"] })]);
    const record = () => publicRecord([main("1", { extraManifests: [url] })]);
    assert.deepEqual(printableManifests(text, record), [url, "[hidden] in cluster.extraManifests"]);
  });

  it("stop it while Talos keeps a removed one, but not for one that it cannot download", async () => {
    const tools = new FakeTools();
    const node = { name: "solcp01", role: "controlplane", address: "10.0.0.11" } as const;
    const spec = configurationText([main("1", { extraManifests: [url] })]);
    const options = { cluster: { nodes: [node] }, machineConfiguration: async () => spec, healthTimeoutSeconds: 10 };
    const supplyWith = (owner: string, id: string) => {
      tools.answer(node.address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec }));
      tools.answer(node.address, "get manifests -o json", JSON.stringify({ metadata: { owner, id } }));
      return supplyManifests([node], options, { talosctl: new Talosctl("v1.14.1", "talosconfig") });
    };
    try {
      await assert.rejects(supplyWith("k8s.ExtraManifestController", "99-old"), /solcp01 keeps a removed manifest/);
      await supplyWith("k8s.ExtraManifestController", `99-${url}`);
      await supplyWith("k8s.ManifestController", "11-core-dns");
    } finally {
      tools.close();
    }
  });
});
