import assert from "node:assert/strict";
import type { KubernetesObject } from "../../../../../src/model/facts.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

/** Plans the downstream clusters of a management cluster with Crossplane. */
export function plan(more: object = {}, machine: object = {}, release: object = {}) {
  const downstream = {
    crossplane: true,
    proxmox: { url: "https://pve01.example.net:8006" },
    clusters: {
      media: { id: 1, labels: { coredns: "true" } },
      dev: { id: 2, labels: { coredns: "true", "cert-manager": "true" } },
    },
    ...more,
  };
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const sol = testCluster({ addons, machine, downstream });
  const shared = testShared();
  Object.assign(shared.releases.stable ?? assert.fail(), release);
  const planned = planCluster("sol", { shared, clusters: { sol } }).downstream;
  assert.ok(planned);
  return planned;
}

export const specOf = (objects: KubernetesObject[], name: string) =>
  objects.find(({ metadata }) => metadata.name === name)?.spec as Record<string, unknown>;
