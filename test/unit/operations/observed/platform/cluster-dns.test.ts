import assert from "node:assert/strict";
import { rawList } from "../../../../../src/lab/tools/kubectl/raw-lists.ts";
import { observePlatform } from "../../../../../src/operations/observed/platform/read.ts";

describe("the DNS server that Talos deploys", () => {
  const labels = { "k8s-app": "kube-dns" };
  const metadata = { name: "kube-dns", namespace: "kube-system", labels };
  const services = [{ metadata, spec: { selector: labels } }];
  const observe = (lists) =>
    observePlatform(async (_get, _raw, url) => rawList(url, (type) => lists[type] ?? []), {
      addons: [],
      withControlPlane: true,
    });

  it("makes the cluster degraded if only its Service is left", async () => {
    const { state, causes } = await observe({ services });
    assert.deepEqual([state, causes.map(({ object }) => object)], ["degraded", ["Deployment kube-system/coredns"]]);
  });

  it("is not missed if other pods serve its Service, or if the cluster does not have that", async () => {
    assert.equal((await observe({ services, pods: [{ metadata }] })).state, "healthy");
    assert.equal((await observe({})).state, "healthy");
  });
});
