import {
  deletedWithRootApplicationProblem,
  deletedWithRootProblem,
} from "../../../../../src/features/gitops/delivery/deleted-with-root.ts";
import { fluxKustomization, fluxNamespace } from "../../../../../src/features/gitops/delivery/flux.ts";
import { idOfObject } from "../../../../../src/operations/observed/gitops-objects.ts";
import { table } from "../../../../support/tables.ts";

const kustomization = (name: string, spec: object) => ({
  ...{ apiVersion: "kustomize.toolkit.fluxcd.io/v1", kind: "Kustomization", spec },
  metadata: { name, namespace: "flux-system" },
});
const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace: "shop" } };
const own = [
  fluxKustomization("web-objects", "web", { prune: true }),
  fluxNamespace({ namespace: "web", namespaceLabels: {} }),
];
const refused =
  /deletes your PersistentVolumeClaim shop\/data; .* patch kustomization flux-system .*=flux-client-side-apply .*"Orphan"/;

table(
  "the root Kustomization of Flux can be deleted",
  ({ applied = [claim], others = [], name = "flux-system", spec = { prune: true } }) => {
    const status = { inventory: { entries: applied.map((each) => ({ id: idOfObject(each) })) } };
    return deletedWithRootProblem([...applied, ...others, { ...kustomization(name, spec), status }]);
  },
  [
    ["not with the user's PVC", {}, refused],
    ["not if its policy deletes it", { spec: { prune: false, deletionPolicy: "Delete" } }, refused],
    [
      "not with a Kustomization that prunes",
      { applied: [kustomization("apps", { prune: true })] },
      /flux-system\/apps/,
    ],
    ["with one that does not", { applied: [kustomization("apps", { prune: false })] }, undefined],
    ["after the printed patch", { spec: { prune: true, deletionPolicy: "Orphan" } }, undefined],
    ["if it does not prune", { spec: { prune: false } }, undefined],
    ["with Orrery's objects", { applied: own }, undefined],
    ["beside a PVC that it does not apply", { applied: [], others: [claim] }, undefined],
    ["if it is gone", { name: "apps" }, undefined],
  ],
);

table(
  "the finalizer of Argo CD's root Application is removed",
  (resources) => {
    const metadata = { name: "apps", namespace: "argocd", finalizers: ["resources-finalizer.argocd.argoproj.io"] };
    const root = { apiVersion: "argoproj.io/v1alpha1", kind: "Application", metadata, status: { resources } };
    return deletedWithRootApplicationProblem([root]);
  },
  [
    ["with a patch", [{ kind: "Namespace", name: "shop" }], /first run: .*patch application apps/],
    [
      "in Git first, if it applies itself",
      [{ group: "argoproj.io", kind: "Application", name: "apps", namespace: "argocd" }],
      /first remove the finalizer from its manifest in Git, .*patch application apps/,
    ],
  ],
);
