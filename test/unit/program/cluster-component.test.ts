import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { outputsIn } from "../../../src/cli/state/format.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { isPartOf, urnOf, withoutCluster } from "../../../src/model/urn.ts";
import { planCluster, readSite } from "../../../src/program/plan/plan.ts";
import { isEmpty } from "../../../src/program/read/deployed.ts";

const root = join(import.meta.dirname, "../../..");

describe("the component Cluster", () => {
  const urn = (...chain: string[]) => urnOf({ project: "orrery", stack: "luna" }, chain, "luna");

  it("has examples of its arguments that can be planned", () => {
    const examples = [...readFileSync(join(root, "src/program/cluster-args.ts"), "utf8").matchAll(/```ts\n +\* (.*)/g)];
    assert.equal(examples.length, 9);
    const args = Object.assign({}, ...examples.map(([, text = ""]) => parse(text)), { id: 150 });
    assert.equal(
      planCluster("mars", readSite("mars", join(root, "examples/fleet"), undefined, args)).facts.nodes.length,
      6,
    );
  });

  it("does not change the identity of its parts, unlike other parents", () => {
    const parts = [types.talosCluster, types.vm];
    assert.equal(withoutCluster(urn("shop:index:Shop", types.cluster, ...parts)), urn(...parts));
    assert.ok(isPartOf(urn(types.cluster, ...parts), types.talosCluster));
    assert.ok(!isPartOf(urn("shop:index:Shop", ...parts), types.talosCluster));
  });

  it("does not make the state of a refused run look like that of an interrupted one", () => {
    assert.ok(isEmpty(StoredResources.of([{ urn: urn(types.cluster), type: types.cluster }])));
  });

  it("has credentials in a state of version 1.0", () => {
    const resource = (outputs: Record<string, unknown>, ...chain: string[]) => ({
      urn: urn(...chain),
      type: chain.at(-1) ?? "",
      outputs,
    });
    const resources = [
      resource({ kubeconfig: "of another cluster" }, types.stack),
      resource({ talosconfig: "talos" }, types.talosCluster),
      resource({ kubeconfigRaw: "kube" }, types.talosCluster, types.kubeconfig),
      resource({ nodes: [] }, types.deletionGuard),
    ];
    assert.deepEqual(outputsIn({ deployment: { resources } }), { nodes: [], talosconfig: "talos", kubeconfig: "kube" });
  });
});
