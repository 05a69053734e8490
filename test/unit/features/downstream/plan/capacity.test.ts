import assert from "node:assert/strict";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

/** A control plane of 4 GiB on the first host, and downstream machines of 8 GiB. */
function warned(sizesGiB: (number | undefined)[], clusters: object): string {
  const shared = testShared();
  const hosts = Object.keys(shared.proxmox.hosts).slice(0, sizesGiB.length);
  for (const [index, size] of sizesGiB.entries()) shared.proxmox.hosts[hosts[index]].memoryMiB = size && size * 1024;
  const sol = testCluster({
    controlPlanes: { count: 1, hosts: [hosts[0]] },
    workers: {},
    addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
    downstream: { proxmox: { url: "https://pve01.example.net:8006", hosts }, clusters },
  });
  const { warnings } = checkCluster("sol", { shared, clusters: { sol } }).plan?.downstream ?? assert.fail();
  return warnings.filter((text) => text.includes("memory")).join();
}

describe("the memory of downstream machines", () => {
  const media = { id: 1, workers: 2 };

  it("includes one replacement for each cluster, on a single host", () => {
    assert.match(warned([32], { media }), /media has no memory for the extra machine .* leave 4096 MiB on pve01;/);
    assert.match(warned([32, 4], { media }), /extra machine/);
    assert.match(warned([44], { media, dev: { id: 2, workers: 0 } }), /^the cluster dev .* extra machine/);
  });

  it("includes the maximum of the autoscaler", () => {
    assert.match(warned([32], { media: { id: 1, workers: { min: 1, max: 4 } } }), /for 2 of its 5 machines/);
  });

  it("gets no warning if it fits, or if a host has no limit", () => {
    for (const sizes of [[36], [32, 8], [8, undefined]]) assert.equal(warned(sizes, { media }), "");
  });
});
