/**
 * The admission policy for TenantCluster on a real API server, without Crossplane.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { downstreamSchema } from "../../../src/config/downstream.ts";
import { tenantPolicy } from "../../../src/features/downstream/resources/crossplane/tenant-policy.ts";
import type { Open } from "../../support/foreign.ts";
import { plan } from "../../unit/features/downstream/plan/tenant-plan.ts";
import { eventually, Servers } from "./servers.ts";

describe("requests of tenants", () => {
  const settings = {
    clusters: { media: { id: 1 }, lab: { id: 5, createdBy: "tenant" } },
    tenantLimits: { nodes: 4, cores: 16, memoryMiB: 32_768, diskGiB: 200 },
  };
  const { interfaces } = plan(settings);
  const asTenant = ["--as=tenant"];
  const dryRun = [...asTenant, "--dry-run=server"];
  let servers: Servers;

  function request(name: string, spec: object, flags = dryRun, labels?: object): void {
    const metadata = { name, namespace: name, labels };
    const object = { apiVersion: "platform.orrery/v1alpha1", kind: "TenantCluster", metadata, spec };
    servers.run(
      ["kubectl", "apply", "--server-side", "--validate=false", ...flags, "-f", "-"],
      {},
      JSON.stringify(object),
    );
  }

  before(async () => {
    servers = new Servers();
    await servers.startKubernetes();
    const { metadata, spec }: Open = interfaces.find(({ spec }: Open) => spec?.names?.kind === "TenantCluster");
    const versions = spec.versions.map(({ referenceable: storage, ...rest }: Open) => ({ ...rest, storage }));
    const apiVersion = "apiextensions.k8s.io/v1";
    servers.apply({ apiVersion, kind: "CustomResourceDefinition", metadata, spec: { ...spec, versions } });
    for (const name of ["media", "lab", "shop", "old"]) servers.kubectl(`create namespace ${name}`);
    await eventually(() => servers.kubectl("create clusterrole tenant --verb=* --resource=tenantclusters"));
    servers.kubectl("create clusterrolebinding tenant --clusterrole=tenant --user=tenant");
    await eventually(() => request("old", { id: 1, workers: { count: 9 } }, asTenant));
    servers.apply(...interfaces.filter(({ kind }) => kind.startsWith("ValidatingAdmissionPolicy")));
    await eventually(() => assert.throws(() => request("shop", { id: 1 }), /belongs to/));
  });
  after(() => servers.stop());

  it("cannot have an ID that the stack file gives to another name", () => {
    assert.throws(() => request("shop", { id: 5 }), /the ID 5 belongs to the cluster lab; ask your administrator/);
    assert.throws(() => request("lab", { id: 1 }), /the ID 1 belongs to the cluster media/);
    assert.throws(() => request("shop", { id: 1 }, ["--dry-run=server"]), /belongs to/);
    request("lab", { id: 5 });
    request("shop", { id: 6 });
  });

  it("need credentials that say whether to verify the certificate", async () => {
    const token = "--from-literal=url=u --from-literal=token=t --from-literal=secret=s";
    const create = (rest: string) => servers.kubectl(`create secret generic ${rest} -n shop --dry-run=server`);
    await eventually(() => assert.throws(() => create(`shop-proxmox ${token}`), /add insecure: "false"/));
    const secret = (metadata: object) => ({
      ...{ apiVersion: "v1", kind: "Secret", metadata: { namespace: "shop", ...metadata } },
      stringData: { url: "u", token: "t", secret: "s" },
    });
    const send = (metadata: object) =>
      servers.run(["kubectl", "create", "--dry-run=server", "-f", "-"], {}, JSON.stringify(secret(metadata)));
    assert.throws(() => send({ name: "shop-proxmox" }), /add insecure: "false"/);
    send({ generateName: "other-" });
    send({ name: "shop-proxmox", labels: { "cluster.x-k8s.io/cluster-name": "shop" } });
    for (const value of [true, false]) create(`shop-proxmox ${token} --from-literal=insecure=${value}`);
    for (const other of [`other ${token}`, "shop-proxmox", "shop-proxmox --from-literal=url=u"]) create(other);
  });

  it("can reach each limit", () => {
    request("shop", { id: 6, workers: { count: 3 }, diskGiB: 50 });
    request("shop", { id: 6, workers: { count: 99 }, pools: { a: { min: 1, max: 2 }, b: { count: 1 } } });
    request("shop", { id: 6, pools: {}, controlPlane: { cores: 16 } });
  });

  it("cannot exceed one, in any field", () => {
    const cases: [object, string][] = [
      [{ workers: { count: 500 }, cores: 512 }, "501 nodes, and the limit is 4"],
      [{ workers: { min: 1, max: 4 } }, "5 nodes"],
      [{ workers: { min: 4, max: 1 } }, "5 nodes"],
      [{ controlPlanes: 3 }, "5 nodes"],
      [{ pools: { a: { count: 2 }, wk: { count: 2 } } }, "5 nodes"],
      [{ cores: 6 }, "18 cores, and the limit is 16; request less, .* downstream.tenantLimits.cores"],
      [{ controlPlane: { cores: 9 } }, "17 cores"],
      [{ pools: { a: { count: 2, memoryMiB: 16_384 } } }, "40960 MiB of memory"],
      [{ diskGiB: 67 }, "201 GiB of disks"],
    ];
    for (const [spec, text] of cases)
      assert.throws(() => request("lab", { id: 5, ...spec }), new RegExp(`have ${text}`));
    assert.throws(() => request("lab", { id: 5, cores: 2 ** 52, workers: { count: 2 ** 12 } }), /denied request/);
  });

  it("leave the clusters of the stack file unlimited, also before the policy lists them", () => {
    const large = { id: 1, workers: { count: 9 } };
    const asPulumi = ["--dry-run=server", "--field-manager=pulumi-kubernetes-1234abcd"];
    request("media", large);
    request("shop", large, asPulumi);
    assert.throws(() => request("shop", large, [...asTenant, ...asPulumi]), /denied request/);
  });

  it("keep an earlier cluster, which can change and be deleted, but not grow", () => {
    request("old", { id: 1, workers: { count: 9 }, labels: { a: "b" } }, asTenant);
    request("old", { id: 1, workers: { count: 8 } }, asTenant);
    assert.throws(() => request("old", { id: 1, workers: { count: 9 } }), /10 nodes/);
    servers.kubectl("label tenantcluster old -n old a=b");
    servers.kubectl("delete tenantcluster old -n old --as=tenant");
  });

  it("leave Flux the dry run of a commit that adds a cluster and changes the policy", async () => {
    const large = { id: 1, workers: { count: 9 } };
    const asFlux = ["--dry-run=server", "--as=flux"];
    const labelsOf = (name: string): object => ({
      "kustomize.toolkit.fluxcd.io/name": name,
      "kustomize.toolkit.fluxcd.io/namespace": "flux-system",
    });
    servers.kubectl("create clusterrolebinding flux --clusterrole=cluster-admin --user=flux");
    await eventually(() =>
      assert.throws(() => request("shop", large, asFlux, labelsOf("orrery-downstream")), /denied/),
    );
    servers.apply(...tenantPolicy(downstreamSchema.parse({ ...settings, delivery: "git" })));
    await eventually(() => request("shop", large, asFlux, labelsOf("orrery-downstream")));
    assert.throws(() => request("shop", large, asFlux, labelsOf("orrery-apps")), /belongs to/);
    assert.throws(() => request("shop", large, asFlux), /belongs to/);
    assert.throws(() => request("shop", large, dryRun, labelsOf("orrery-downstream")), /belongs to/);
    request("shop", { id: 6 });
  });
});
