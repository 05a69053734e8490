import assert from "node:assert/strict";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { tenantClusterComposition } from "../../../../../src/features/downstream/resources/crossplane/composition.ts";
import { tenantCluster } from "../../../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { deployedDownstream } from "../../../../../src/features/downstream/resources/deployed.ts";
import { exampleCluster } from "./example.ts";

describe("deployed downstream clusters", () => {
  const media = exampleCluster("media");
  const expected = new Map([
    [
      "media",
      {
        talos: "v1.11",
        kubernetes: "1.31.4",
        vip: "10.10.40.16",
        nodes: "10.10.40.17-10.10.40.31",
        services: "172.17.128.0/20",
        pods: "172.17.0.0/17",
        infrastructure: "proxmox",
        vlanId: 40,
        gateway: "10.10.40.1",
        templateTag: "orrery-template",
        image: "v1.11.5-376567988ad3",
      },
    ],
  ]);

  it("are read from the objects of Cluster API", () => {
    const { cluster, steps } = planDownstreamCluster(media);
    assert.deepEqual(deployedDownstream([cluster, ...steps.flat()]), expected);
    const dev = planDownstreamCluster(exampleCluster("dev"));
    assert.equal(deployedDownstream([dev.cluster, ...dev.steps.flat()]).get("dev")?.vip, "10.10.40.32");
  });

  it("are read from a TenantCluster and the composition", () => {
    const { release, installer, templateTags, addresses } = media;
    const blocks = { 1: { addresses, annotations: {} } };
    const composition = tenantClusterComposition(media, { stable: { release, installer, templateTags } }, blocks);
    assert.deepEqual(deployedDownstream([tenantCluster(media), composition]), expected);
    assert.deepEqual(deployedDownstream([tenantCluster(media)]), new Map());
  });
});
