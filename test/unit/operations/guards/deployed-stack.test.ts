import { keepNetworkHook, networkResources } from "../../../../src/addons/delivery/network-hook.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { DeployedStack } from "../../../../src/operations/guards/deployed-stack.ts";
import { callHook } from "../../../support/guards.ts";
import { table } from "../../../support/tables.ts";

const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
const [guard, agent] = [
  urn("guard", types.deletionGuard),
  urn("agent", types.platformAddons, "kubernetes:apps/v1:DaemonSet"),
];

table("the deletion of a planned resource is a replacement", (args) => new DeployedStack(...args).isReplaced(), [
  ["in a stack with a deletion guard", [[agent, guard]], true],
  ["not in its destroy", [[agent, guard], true], false],
  ["not without the guard, which a destroy deletes first", [[agent]], false],
  ["not in an empty stack", [], false],
]);

table(
  "the creation of a resource that must not be replaced",
  (step) =>
    callHook(
      () => new DeployedStack([agent]).refuseReplacement("object-replacement", "keep", ({ kind }) => `keep ${kind}`),
      step,
    ),
  [
    ["is refused if the state has it", { urn: agent, newInputs: { kind: "DaemonSet" } }, "error: keep DaemonSet"],
    ["is refused without inputs", { urn: agent }, "error: keep undefined"],
    ["is allowed for a new one", { urn: `${agent}2` }, undefined],
  ],
);

describe("the resources of a custom network plugin", () => {
  const object = (kind: string, name: string) => ({ apiVersion: "apps/v1", kind, metadata: { name } });
  const addon = (name: string, provides: string[], ...objects: object[]) => ({
    name,
    provides,
    objects,
    namespace: { name },
  });
  const mine = addon("net", ["cni"], object("DaemonSet", "agent"), object("Job", "setup"));
  table("are", (addons) => [...networkResources("x", addons)], [
    [
      "its manifests, except for Jobs",
      [mine, addon("web", [], object("Deployment", "web"))],
      ["x-net-daemonset-agent"],
    ],
    [
      "even those of a known plugin",
      [addon("net", [], object("ConfigMap", "a"), object("DaemonSet", "calico-node"))],
      ["x-net-configmap-a", "x-net-daemonset-calico-node"],
    ],
    ["none beside Cilium", [mine, addon("cilium", ["cni"])], []],
  ]);

  table(
    "can be created or deleted",
    ([kept, ...state]) =>
      callHook(() => keepNetworkHook("keep", new Set([kept]), new DeployedStack(...state)), { name: "agent" }),
    [
      ["not as a replacement", ["agent", [guard, agent]], /^error: cannot replace agent/],
      ["if they are new", ["agent", [guard]], undefined],
      ["in a destroy", ["agent", [guard, agent], true], undefined],
      ["if they leave the plan", ["other", [guard, agent]], undefined],
    ],
  );
});
