import * as pulumi from "@pulumi/pulumi";
import { cascade } from "../../../../../src/features/gitops/delivery/argocd.ts";
import { gitHooks } from "../../../../../src/features/gitops/delivery/left-in-git.ts";
import { takeBackProblem, takenBackHook } from "../../../../../src/features/gitops/resources/take-back.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { DeployedStack } from "../../../../../src/operations/guards/deployed-stack.ts";
import { readersIn } from "../../../../../src/operations/observed/gitops-objects.ts";
import { callHook, toolReplies } from "../../../../support/guards.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { lines, table } from "../../../../support/tables.ts";

const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
const object = (apiVersion: string, kind: string, name: string, namespace?: string, more = {}) => ({
  ...{ apiVersion, kind },
  metadata: { name, namespace, ...more },
});
const application = (name: string, more = {}) => object("argoproj.io/v1alpha1", "Application", name, "argocd", more);
/** Returns an Application that applies objects from Git. */
const applying = (...objects: object[]) => ({
  ...application("apps"),
  status: {
    resources: objects.map(({ apiVersion, kind, metadata }) => ({
      group: apiVersion.includes("/") ? apiVersion.split("/")[0] : "",
      kind,
      ...metadata,
    })),
  },
});
const addon = (name: string, more = {}) => ({
  ...{ name, delivery: "direct", after: [], provides: [], objectsBefore: [], objects: [], ...more },
  namespace: { name, podSecurity: "baseline" },
});
const kubeconfig = () => pulumi.output("kubeconfig");

describe("an object that Git still has", () => {
  const replies = toolReplies();
  const [namespace, settings, secret] = [
    object("v1", "Namespace", "web"),
    object("v1", "ConfigMap", "web", "web"),
    object("v1", "Secret", "a", "web"),
  ];
  const managed = ["b", "a"].map((name) => application(name, { finalizers: [cascade] }));
  const inGit = applying(namespace, settings, secret, application("web"), ...managed);
  const recreated = /^(error|refused): the \w+ \S+ is still in Git, and Argo CD would recreate it/;

  function hooksWith({ addons = [addon("other")], provided = ["delivery:argocd"], state = [], preflight }) {
    replies.set(/get applications/, [inGit, ...managed]);
    const deployed = Object.assign(new DeployedStack(state), { preflight });
    return gitHooks("x", { cluster: "x", addons, kubeconfig: kubeconfig(), deployed }, provided);
  }
  const withEngine = { state: [urn("x-argocd", types.helmRelease)], provided: [] };
  table("is deleted", ({ oldInputs, ...stack }) => callHook(() => hooksWith(stack).remove, { oldInputs }), [
    ["not as a namespace", { oldInputs: namespace }, recreated],
    ["not beside an add-on with its name", { oldInputs: settings, addons: [addon("web")] }, recreated],
    ["not as the Application of a removed add-on", { oldInputs: application("web") }, recreated],
    ["if no engine reads Git", { oldInputs: namespace, provided: [] }, undefined],
    ["as a replacement of a planned namespace", { oldInputs: namespace, addons: [addon("web")] }, undefined],
    [
      "as a replacement of a planned object",
      { oldInputs: settings, addons: [addon("other", { objects: [settings] })] },
      undefined,
    ],
    [
      "if its add-on gets another delivery",
      { oldInputs: application("web"), addons: [addon("other"), addon("web")] },
      undefined,
    ],
    ["not if that is Git too", { oldInputs: application("web"), addons: [addon("web", { fromGit: true })] }, recreated],
    ["not with the engine that manages add-ons", { ...withEngine, oldInputs: secret }, /only Git manages a, b, which/],
    [
      "beside that engine",
      { ...withEngine, oldInputs: secret, addons: [addon("other"), addon("argocd", { objects: [settings] })] },
      undefined,
    ],
  ]);

  table(
    "is found before the first change",
    async ([oldInputs, type = "kubernetes:core/v1:Namespace", parent = types.platformAddons]) => {
      let guard: (step: object) => Promise<object>;
      await runMocked(() => hooksWith({ preflight: { beforeDeletions: (each) => (guard = each) } }));
      return lines(
        await guard({ name: "x-a", type, urn: urn("x-a", parent, type), oldInputs, early: { storedKubeconfig: "a" } }),
      );
    },
    [
      ["as a part of an add-on", [namespace], recreated],
      ["not as a part of another component", [namespace, undefined, types.downstreamClusters], []],
      ["not as a Helm release", [{ name: "web" }, types.helmRelease], []],
      ["not as a Secret, which has no such hook", [secret], []],
    ],
  );

  table(
    "is installed by Pulumi",
    ([name, addons]) => callHook(() => hooksWith({ addons }).bring, { newInputs: { name } }),
    [
      ["not as a second installation", ["web", [addon("web")]], /^error: web is still in Git as the Application/],
      ["with the same delivery", ["web", [addon("web", { delivery: "argocd" })]], undefined],
      ["if it is no add-on", ["web", []], undefined],
    ],
  );

  const [cluster, tenant] = [
    object("cluster.x-k8s.io/v1beta2", "Cluster", "media", "media"),
    object("a.net/v1", "TenantCluster", "media", "media"),
  ];
  table(
    "is named first if it is a cluster",
    (all) => takeBackProblem("x", all, readersIn("argocd", [applying(...all)]), all),
    [
      ["of Cluster API", [settings, cluster, namespace], /^the Cluster media\/media /],
      ["of a tenant", [settings, tenant], /^the TenantCluster media\/media /],
    ],
  );

  const timeout = new Error("timeout");
  table(
    "is taken back",
    ({ objects = [settings, cluster], provides = ["delivery:argocd"], readers = [applying(), applying(settings)] }) => {
      replies
        .set(/get applications/, readers)
        .set(/get ConfigMap /, [settings])
        .set(/get Cluster/, timeout);
      return callHook(() => takenBackHook("x", { objects, addons: [{ provides }], kubeconfig: kubeconfig() }));
    },
    [
      [
        "not while one of several Applications would prune it",
        {},
        /^error: the ConfigMap web\/web: the Application argocd\/apps would delete it/,
      ],
      ["if none would", { readers: [applying()] }, undefined],
      ["not without an answer", { readers: timeout }, /^error: [\s\S]*timeout/],
      ["without one if nothing is taken back", { objects: [], readers: timeout }, undefined],
    ],
  );
});
