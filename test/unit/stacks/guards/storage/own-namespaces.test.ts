import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../../model/resource-types.ts";
import { urnOf } from "../../../../../model/urn.ts";
import { guardOwnNamespaces } from "../../../../../stacks/guards/storage/own-namespaces.ts";
import { testGuard, toolReplies, withHooks } from "../../../../support/guards.ts";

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
