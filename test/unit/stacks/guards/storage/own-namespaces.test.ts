import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../../model/resource-types.ts";
import { urnOf } from "../../../../../model/urn.ts";
import { passedRefusals } from "../../../../../operations/hooks/passed-refusals.ts";
import { hasEngineTransforms } from "../../../../../operations/sdk-patches/engine-transforms.ts";
import { guardOwnNamespaces } from "../../../../../stacks/guards/storage/own-namespaces.ts";
import { testGuard, toolReplies, withHooks } from "../../../../support/guards.ts";
import { table } from "../../../../support/tables.ts";

describe("the replacement of a namespace in the user's program", () => {
  const replies = toolReplies();
  const type = "kubernetes:core/v1:Namespace";
  const stack = { project: "orrery", stack: "x" };
  const urn = urnOf(stack, [type], "shop");
  const state = {
    [urn]: { type, outputs: { metadata: { name: "shop", uid: "1" } } },
    [urnOf(stack, [types.talosCluster, types.kubeconfig], "x")]: {
      type: types.kubeconfig,
      outputs: { kubeconfigRaw: "text" },
    },
  };

  function replace(uid: string, namespace: string): Promise<void> {
    const claimRef = { name: "data", namespace };
    replies.set(/get namespace shop/, { metadata: { name: "shop", uid } });
    replies.set(/persistentvolumeclaims/, [
      { metadata: claimRef, spec: { volumeName: "a" }, status: { phase: "Bound" } },
    ]);
    replies.set(/persistentvolumes/, [{ metadata: { name: "a" }, spec: { claimRef }, status: { phase: "Bound" } }]);
    const program = (watch: () => void): void => {
      guardOwnNamespaces(".", Promise.resolve(state));
      watch();
      new pulumi.CustomResource(type, "shop", { metadata: { name: "store" } });
    };
    return withHooks(program, "beforeCreate", { urn });
  }

  testGuard("own-namespace", /1 claim would lose its volume/, (isHarmful) => replace("1", isHarmful ? "shop" : "blog"));
  // A namespace with the same name in another cluster has another UID.
  testGuard("own-namespace", /cannot delete namespace shop/, (isHarmful) => replace(isHarmful ? "1" : "2", "shop"));
});

describe("the deletion of a namespace in the user's program", () => {
  const replies = toolReplies();
  const { namespace: type } = types;
  const stack = { project: "orrery", stack: "x" };
  // Only the mocks count the stack as a parent.
  const urn = urnOf({ project: "orrery", stack: "shared" }, [types.stack, type], "shop");
  const oldOutputs = { metadata: { name: "shop", uid: "1" } };
  const cluster = {
    [urnOf(stack, [types.talosCluster, types.kubeconfig], "x")]: {
      type: types.kubeconfig,
      outputs: { kubeconfigRaw: "text" },
    },
  };
  const lost = /^error: cannot delete namespace shop: 1 claim .*; revert the change/;
  const blog = { blog: "blog" };

  table(
    "is refused",
    ({
      planned = blog,
      isUpdate = true,
      refusal = undefined,
      state = cluster,
      outputs = oldOutputs,
      event = "beforeDelete",
      of = type,
      opts = () => ({}),
    }) => {
      replies.set(/get namespace /, oldOutputs);
      replies.set(/persistentvolumeclaims/, [
        { metadata: { name: "data", namespace: "shop" }, status: { phase: "Bound" } },
      ]);
      const program = async (watch: () => void): Promise<void> => {
        Object.assign(passedRefusals(), { isUpdate: () => isUpdate, destroyProblem: async () => refusal });
        guardOwnNamespaces(".", Promise.resolve(state));
        watch();
        for (const [resource, name] of Object.entries(planned))
          new pulumi.CustomResource(of, resource, name ? { metadata: { name } } : {}, opts());
        await pulumi.runtime.waitForRPCs().then(() => nextTurn());
      };
      return withHooks(program, event, { urn, name: "shop", oldOutputs: outputs ?? undefined });
    },
    [
      ["if it leaves the program", {}, lost],
      ["if it gets another name", { planned: { shop: "store" } }, lost],
      [
        "with another hint if its resource is renamed",
        { planned: { ...blog, store: "shop" } },
        /^error: .*the program still contains it/,
      ],
      ["not if the program still has it, as in a destroy", { planned: { shop: "shop" } }, undefined],
      ["in a destroy that is refused", { planned: { shop: "shop" }, refusal: "protected" }, /^error: protected$/],
      [
        "not without data, even if a destroy would be refused",
        { planned: { shop: undefined }, refusal: "protected", outputs: { metadata: { name: "shop", uid: "2" } } },
        undefined,
      ],
      ["not if it has a generated name", { planned: { shop: undefined } }, undefined],
      ["not after the deletion guard is gone", { isUpdate: false }, undefined],
      ["not without a cluster", { state: {} }, undefined],
      ["not if it was never created", { outputs: null, planned: { shop: "shop" } }, undefined],
      ["not before the creation of a new one", { event: "beforeCreate" }, undefined],
      ["not if Pulumi retains it", { opts: () => ({ retainOnDelete: true }) }, undefined],
      [
        "not if it has its own hook",
        { opts: () => ({ hooks: { beforeDelete: [new pulumi.ResourceHook("own", () => {})] } }) },
        undefined,
      ],
      ["beside other hooks", { opts: () => ({ hooks: { afterCreate: [] } }) }, lost],
      ["not for another type", { of: "kubernetes:core/v1:ConfigMap" }, undefined],
    ],
  );
});

describe("the deletion of a PVC, a database or a Helm release in the user's program", () => {
  const replies = toolReplies();
  const stack = { project: "orrery", stack: "x" };
  const state = {
    [urnOf(stack, [types.talosCluster, types.kubeconfig], "x")]: {
      type: types.kubeconfig,
      outputs: { kubeconfigRaw: "text" },
    },
  };
  const place = { name: "data", namespace: "shop" };
  const owned = (apiVersion: string) => ({
    name: "data-1",
    ownerReferences: [{ apiVersion, kind: "Cluster", name: "data" }],
  });
  const ofChart = (release: string, more = {}) => ({ annotations: { "meta.helm.sh/release-name": release, ...more } });
  const record = { metadata: { name: "sh.helm.release.v1.data.v1", labels: { name: "data", version: "1" } } };
  const { database, helmRelease } = types;
  const lost = (noun: string) => new RegExp(`^error: cannot delete ${noun} data: 1 claim .*; revert the change`);

  table(
    "is refused",
    ({
      type = types.volumeClaim,
      planned = { other: { ...place, name: "other" } },
      isRegistered = true,
      claim = {},
      phase = "Bound",
      uid = "1",
      history = [record],
      opts = {},
      parent = types.stack,
    }) => {
      const valuesOf = (metadata: object) => (type === helmRelease ? metadata : { metadata });
      replies.set(/get \S+ data --namespace shop/, { metadata: { uid } });
      replies.set(/get secrets/, history);
      replies.set(/persistentvolumeclaims/, [{ metadata: { ...place, ...claim }, status: { phase } }]);
      const program = async (watch: () => void): Promise<void> => {
        passedRefusals().isUpdate = () => true;
        guardOwnNamespaces(".", Promise.resolve(state));
        watch();
        for (const [resource, each] of Object.entries(planned))
          new pulumi.CustomResource(
            type,
            resource,
            valuesOf({ ...each, namespace: pulumi.output(each.namespace) }),
            opts,
          );
        if (isRegistered) await pulumi.runtime.waitForRPCs().then(() => nextTurn());
      };
      const urn = urnOf({ ...stack, stack: "shared" }, [parent, type], "data");
      const step = { urn, name: "data", oldOutputs: valuesOf({ ...place, uid: "1" }) };
      return withHooks(program, "beforeDelete", step);
    },
    [
      ["if a PVC leaves the program", {}, lost("PVC")],
      ["if it is deleted before its replacement", { planned: { data: place }, isRegistered: false }, lost("PVC")],
      ["if it moves to another namespace", { planned: { data: { ...place, namespace: "blog" } } }, lost("PVC")],
      ["if only a namesake stays", { planned: { other: { ...place, namespace: "blog" } } }, lost("PVC")],
      ["with another hint if its resource is renamed", { planned: { other: place } }, /^error: .*still contains it/],
      ["if it moves to another parent", { planned: { data: place }, parent: "my:index:Shop" }, /still contains it/],
      ["not in a destroy", { planned: { data: place } }, undefined],
      ["not if it is not bound", { phase: "Pending" }, undefined],
      ["not if the user has deleted it", { claim: { deletionTimestamp: "2026-01-01T00:00:00Z" } }, undefined],
      ["not with an empty list of hooks", { opts: { hooks: { beforeDelete: [] } } }, undefined],
      ["not for another PVC", { claim: { name: "logs" } }, undefined],
      ["not for a PVC in another namespace", { claim: { namespace: "blog" } }, undefined],
      ["not for a PVC in another cluster", { uid: "2" }, undefined],
      ["if a database has a PVC", { type: database, claim: owned("postgresql.cnpg.io/v1") }, lost("database")],
      ["not for the PVC of another owner", { type: database, claim: owned("example.com/v1") }, undefined],
      ["if a release has a PVC", { type: helmRelease, claim: ofChart("data") }, lost("Helm release")],
      ["not for the PVC of another release", { type: helmRelease, claim: ofChart("web") }, undefined],
      ["not if the release is gone", { type: helmRelease, claim: ofChart("data"), history: [] }, undefined],
      [
        "not if Helm keeps the PVC",
        { type: helmRelease, claim: ofChart("data", { "helm.sh/resource-policy": "keep" }) },
        undefined,
      ],
    ],
  );
});

describe("the children of a component that the provider constructs", () => {
  const replies = toolReplies();
  const stack = { project: "orrery", stack: "shared" };
  const state = {
    [urnOf(stack, [types.talosCluster, types.kubeconfig], "x")]: {
      type: types.kubeconfig,
      outputs: { kubeconfigRaw: "text" },
    },
  };
  const chart = "kubernetes:helm.sh/v4:Chart";
  const metadata = { name: "data", namespace: "shop", uid: "1" };

  /** Passes the result of the transforms for a child to `work`. The mocks never call them for a provider's child. */
  async function withChild({ component = chart, type = types.volumeClaim, opts = {} }, work) {
    let result: unknown;
    await withHooks(async () => {
      passedRefusals().isUpdate = () => true;
      guardOwnNamespaces(".", Promise.resolve(state));
      const transforms = [];
      pulumi.runtime.registerStackTransformation(({ opts }) => void transforms.push(...(opts.transforms ?? [])));
      new pulumi.ComponentResource(component, "shop");
      await pulumi.runtime.waitForRPCs();
      const child = { type, name: "shop:data", props: { metadata }, opts };
      const results = await Promise.all(transforms.map((transform) => transform(child)));
      await nextTurn();
      result = await work(results.map((each) => each?.opts));
    });
    return result;
  }

  const hooksOf = (all) =>
    all.map((opts) => opts && [...opts.hooks.beforeCreate, ...opts.hooks.beforeDelete].map(({ name }) => name));
  const both = ["own-namespace-replacement", "own-namespace-deletion"];
  table("get the hooks", (child) => withChild(child, hooksOf), [
    ["in a chart", {}, [both]],
    ["in a file", { component: "kubernetes:yaml/v2:ConfigFile" }, [both]],
    ["in a group", { component: "kubernetes:yaml/v2:ConfigGroup" }, [both]],
    ["in a kustomization", { component: "kubernetes:kustomize/v2:Directory" }, [both]],
    ["beside their own", { opts: { hooks: { beforeDelete: [{ name: "own" }] } } }, [[...both, "own"]]],
    ["not if Pulumi retains them", { opts: { retainOnDelete: true } }, [undefined]],
    ["not for another type", { type: "kubernetes:core/v1:ConfigMap" }, [undefined]],
    ["not twice", { opts: { hooks: { beforeDelete: [{ name: both[1] }] } } }, [undefined]],
    ["not in another component", { component: "my:index:Shop" }, []],
  ]);

  table(
    "cannot be deleted",
    ({ parent = chart, name = "shop:data" }) =>
      withChild({}, ([{ hooks }]) => {
        replies.set(/get \S+ data --namespace shop/, { metadata });
        replies.set(/persistentvolumeclaims/, [{ metadata, status: { phase: "Bound" } }]);
        const urn = urnOf(stack, [types.stack, parent, types.volumeClaim], name);
        return hooks.beforeDelete[0].callback({ urn, name, oldOutputs: { metadata } });
      }),
    [
      ["if the component is renamed", { name: "store:data" }, /^error: cannot delete PVC data: .*still contains it/],
      ["if it has another type now", { parent: "kubernetes:yaml/v2:ConfigFile" }, /still contains it/],
      ["except in a destroy", {}, undefined],
    ],
  );

  it("leave the order of a replacement to the provider, unless they set it", async () => {
    const orderOf = (deleteBeforeReplace) =>
      withChild({ opts: { deleteBeforeReplace } }, ([opts]) => opts.deleteBeforeReplace);
    assert.deepEqual([await orderOf(false), await orderOf(true)], [undefined, true]);
  });

  it("do not make the other guards doubt the inputs of the program", async () => {
    await withChild({}, () => {
      assert.equal(hasEngineTransforms(), false);
      pulumi.runtime.registerResourceTransform(() => undefined);
      assert.equal(hasEngineTransforms(), true);
    });
  });
});
