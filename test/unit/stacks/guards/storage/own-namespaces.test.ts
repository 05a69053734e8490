import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../../model/resource-types.ts";
import { urnOf } from "../../../../../model/urn.ts";
import { passedRefusals } from "../../../../../operations/hooks/passed-refusals.ts";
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
      guardOwnNamespaces(Promise.resolve(state));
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
  const urn = urnOf(stack, [type], "shop");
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
      const program = (watch: () => void): void => {
        passedRefusals().isUpdate = () => isUpdate;
        guardOwnNamespaces(Promise.resolve(state));
        watch();
        for (const [resource, name] of Object.entries(planned))
          new pulumi.CustomResource(of, resource, name ? { metadata: { name } } : {}, opts());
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
