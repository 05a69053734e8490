import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { clusterDeletion } from "../../../../../src/features/downstream/resources/cluster-deletion.ts";
import { clusterHooks } from "../../../../../src/features/downstream/resources/cluster-migration.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { DeployedStack } from "../../../../../src/operations/guards/deployed-stack.ts";
import { toolReplies } from "../../../../support/guards.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { table } from "../../../../support/tables.ts";

const urn = (...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, "x");
const metadata = { name: "media", namespace: "media" };
const stackWith = (isDestroyed?: boolean) => new DeployedStack([urn(types.deletionGuard)], isDestroyed);

describe("the removal of a downstream cluster's object", () => {
  const [asObjects, asTenant] = [{ name: "media" }, { name: "media", tenant: {} }];
  const lost = ["overridden by allowDataLoss with a loss"];
  const tenantType = "kubernetes:example.net/v1:TenantCluster";
  table(
    "deletes its machines",
    async ({
      clusters = [{ name: "other" }],
      delivery = "direct",
      type = types.clusterApiCluster,
      parent = types.downstreamClusters,
      isDestroyed,
      preview = () => undefined,
    }) => {
      const guards = [];
      const deployed = Object.assign(stackWith(isDestroyed), {
        preflight: { beforeDeletions: (guard) => guards.push(guard) },
      });
      const deletion = { preview: async (_name, isTenant) => preview(isTenant) };
      await runMocked(() => clusterHooks("x", { planned: { clusters, delivery }, deployed, deletion }));
      const verdicts = await Promise.all(
        guards.map((guard) => guard({ urn: urn(parent, type), oldInputs: { metadata } })),
      );
      return verdicts
        .filter(({ kind }) => kind !== "allowed")
        .map(
          ({ kind, setting, losesData, text }) =>
            `${kind}${setting ? ` by ${setting}` : `: ${text}`}${losesData ? " with a loss" : ""}`,
        );
    },
    [
      ["if it leaves the stack file", {}, lost],
      ["as a tenant too", { type: tenantType }, lost],
      ["in a destroy", { clusters: [asObjects], isDestroyed: true }, lost],
      ["in the destroy of a tenant", { clusters: [asTenant], type: tenantType, isDestroyed: true }, lost],
      ["not if only its API version changes", { clusters: [{ name: "other" }, asObjects] }, []],
      ["not if it becomes a tenant", { clusters: [asTenant], isDestroyed: true }, []],
      ["not if Git applies it now", { clusters: [asObjects], delivery: "git", isDestroyed: true }, []],
      ["not for a database", { parent: types.platformAddons }, []],
      ["not for another kind", { type: types.namespace }, []],
      ["not against an objection", { preview: (isTenant) => (isTenant ? "tenant" : "paused") }, ["refused: paused"]],
      [
        "not against one about a tenant",
        { type: tenantType, preview: (isTenant) => (isTenant ? "tenant" : "paused") },
        ["refused: tenant"],
      ],
      [
        "once the cluster answers",
        { preview: () => Promise.reject(new Error("timeout")) },
        /^unknown: the cluster media will be deleted .*timeout with a loss$/,
      ],
    ],
  );
});

describe("the deletion of a downstream cluster", () => {
  const replies = toolReplies();
  const early = { early: { storedKubeconfig: "kubeconfig" } };
  const inGit = (group: string, kind: string) => ({
    "get applications": [
      {
        apiVersion: "argoproj.io/v1alpha1",
        kind: "Application",
        metadata,
        status: { resources: [{ group, kind, ...metadata }] },
      },
    ],
  });
  const ofGit = inGit("cluster.x-k8s.io", "Cluster");
  const exists = { "get clusters.* media .*--output name": "media" };
  const paused = {
    "get clusters": [{ metadata, spec: { paused: true, controlPlaneRef: { kind: "TalosControlPlane" } } }],
  };
  const withClaim = (namespace: string) => ({
    persistentvolumeclaims: [{ metadata: { name: "data", namespace }, status: { phase: "Bound" } }],
  });

  async function run({ call, live = {}, isPreview = false, planned, isDestroyed }) {
    for (const [pattern, reply] of Object.entries(live)) replies.set(new RegExp(pattern), reply);
    const args = {
      addons: [{ provides: ["delivery:argocd"], objects: [] }],
      downstream: planned && { clusters: planned.map((name) => ({ name })) },
      kubeconfig: pulumi.output("kubeconfig"),
      deployed: stackWith(isDestroyed),
    };
    const program = async () => {
      const deletion = clusterDeletion("x", args);
      // A preview only knows the kubeconfig after a turn.
      await setImmediate();
      return call(deletion);
    };
    return (await runMocked(program, {}, "x", {}, isPreview)).result;
  }

  const preview = (step?: object, isTenant = false) => ({
    call: (deletion) => deletion.preview("media", isTenant, step),
  });
  table("is refused ahead", run, [
    ["not without a reason", preview(early), undefined],
    ["while Git has it", { ...preview(early), live: ofGit }, /is still in Git.* --taken-back/],
    ["in a preview too", { ...preview(), live: ofGit, isPreview: true }, /is still in Git/],
    ["not at its step, which checks that itself", { ...preview(), live: ofGit }, undefined],
    ["not for a tenant whose Cluster Git has", { ...preview(early, true), live: ofGit }, undefined],
    ["while it is paused", { ...preview(early), live: paused }, /paused/],
    ["not if only that is unknown", { ...preview(early), live: { "get clusters": new Error("timeout") } }, undefined],
  ]);

  const namespace = (step?: object) => ({ call: (deletion) => deletion.namespaceProblem("media", step) });
  const afterPreview = (step?: object) => ({
    call: (deletion) => deletion.preview("media", false, step).then(() => deletion.namespaceProblem("media", step)),
  });
  const stillExists = /^nothing in the namespace media was deleted: the cluster media still exists/;
  const retained = {
    "persistentvolumes ": [{ metadata: { name: "pv" }, spec: { claimRef: { name: "data", namespace: "media" } } }],
  };
  table("leaves its namespace", run, [
    ["not if that is empty", namespace(), undefined],
    ["while the cluster exists", { ...namespace(early), live: exists }, stillExists],
    ["not if this run deletes it first", { ...afterPreview(early), live: exists }, undefined],
    ["not if this preview does", { ...afterPreview(), live: exists, isPreview: true }, undefined],
    ["if it still exists at the step", { ...afterPreview(), live: exists }, stillExists],
    ["not before the management cluster exists", { ...namespace({ early: {} }), live: exists }, undefined],
    [
      "with a volume",
      { ...namespace(), live: withClaim("media"), planned: ["other"] },
      /^cannot delete namespace media: 1 claim/,
    ],
    ["not for a volume elsewhere", { ...namespace(), live: withClaim("shop") }, undefined],
    ["not for a retained volume", { ...namespace(), live: retained }, undefined],
    [
      "not if the cluster is still planned",
      { ...namespace(), live: withClaim("media"), planned: ["other", "media"] },
      undefined,
    ],
    ["not in a destroy", { ...namespace(), live: withClaim("media"), isDestroyed: true }, undefined],
  ]);
});
