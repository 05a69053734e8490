/**
 * The schema of TenantCluster on a real API server, without Crossplane.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { readStackFiles } from "../../../src/config/load.ts";
import { tenantClusterDefinition } from "../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import type { KubernetesObject } from "../../../src/model/facts.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import type { Open } from "../../support/foreign.ts";
import { folder, named } from "./example.ts";
import { eventually, Servers } from "./servers.ts";

function planned(isShared: boolean): KubernetesObject {
  const files = readStackFiles(folder);
  files.shared.proxmox.storages["rbd-vm"].shared = isShared;
  Object.assign(files.clusters.sol?.downstream?.clusters.media ?? assert.fail(), {
    writeAs: "tenant-cluster",
    resourcePool: undefined,
    controlPlanes: { count: 1, memoryMiB: 4096 },
    workers: { wk: { count: 2 }, big: { min: 1, max: 2, cores: 8, hosts: ["pve02"], labels: { size: "big" } } },
  });
  return named(planCluster("sol", files).downstream?.clusters, "media").tenant ?? assert.fail();
}

describe("the schema of TenantCluster", () => {
  let servers: Servers;
  const create = ["kubectl", "create", "--dry-run=server", "--output=json", "-f", "-"];
  const stored = (tenant: KubernetesObject) => JSON.parse(servers.run(create, {}, JSON.stringify(tenant))).spec;

  before(async () => {
    servers = new Servers();
    await servers.startKubernetes();
    const { metadata, spec }: Open = tenantClusterDefinition(["plain", "metal"], "plain", ["metal"]);
    const versions = spec.versions.map(({ referenceable: storage, ...rest }: Open) => ({ ...rest, storage }));
    servers.apply({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata,
      spec: { ...spec, versions },
    });
    servers.kubectl("create namespace media");
    await eventually(() => servers.kubectl("get tenantclusters"));
  });

  after(() => servers.stop());

  for (const disks of ["shared", "local"]) {
    it(`adds no default that changes the digest of a cluster with pools on ${disks} disks`, () => {
      const tenant = planned(disks === "shared");
      assert.deepEqual(stored(tenant), { ...(tenant.spec as object), keep: false });
    });
  }

  it("refuses a pool unless it has either a count or both bounds", () => {
    const tenant = planned(true);
    for (const big of [{}, { min: 1 }, { count: 1, min: 1, max: 2 }]) {
      assert.throws(() => stored({ ...tenant, spec: { id: 1, pools: { big } } }), /set count, or min and max/);
    }
  });
});
