/**
 * The rules of a TenantCluster for releases and control planes.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { platformApiVersion } from "../../../src/features/downstream/resources/crossplane/definition.ts";
import { tenantClusterDefinition } from "../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import type { Yaml } from "../../../src/lab/talos/interface.ts";
import { eventually, Servers } from "./servers.ts";

describe("a TenantCluster", () => {
  const servers = new Servers();
  before(() => servers.startKubernetes());
  after(() => servers.stop());

  /** Does the work of Crossplane. */
  function define(metal: string[]): void {
    const { metadata, spec }: Yaml = tenantClusterDefinition(["stable", "bare"], "stable", metal, [2]);
    const versions = spec.versions.map(({ name, schema }: Yaml) => ({ name, schema, served: true, storage: true }));
    const type = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
    servers.apply({ ...type, metadata, spec: { ...spec, versions } });
  }

  const request = (name: string, spec: object) =>
    servers.apply({
      apiVersion: platformApiVersion,
      kind: "TenantCluster",
      metadata: { name },
      spec: { id: 1, ...spec },
    });

  it("is refused with the platform metal on Proxmox VE, unless it already has that release", async () => {
    define([]);
    await eventually(() => request("old", { release: "bare" }));
    define(["bare"]);
    await eventually(() => assert.throws(() => request(`new-${Date.now()}`, { release: "bare" }), /platform metal/));
    request("old", { release: "bare", keep: true });
    request("other", { release: "bare", infrastructure: "harvester" });
    request("usual", {});
    assert.throws(() => request("usual", { release: "bare" }), /platform metal/);
  });

  it("only gets fewer control planes if its ID is exempt", () => {
    request("usual", { controlPlanes: 3 });
    assert.throws(() => request("usual", {}), /controlPlanes cannot decrease/);
    for (const controlPlanes of [3, 1]) request("exempt", { id: 2, controlPlanes });
  });
});
