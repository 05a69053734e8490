import assert from "node:assert/strict";
import { deployedOf } from "../../../../../../src/cli/state/deployed.ts";
import { type DeploymentResource, type ExportedState, resourcesOf } from "../../../../../../src/cli/state/format.ts";
import {
  type Loss,
  withoutLost,
  withoutRestoreSteps,
} from "../../../../../../src/features/backups/cli/recover/prune-state.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { chainOf, nameOf, providerReference, urnOf } from "../../../../../../src/model/urn.ts";

const resources: DeploymentResource[] = [];

function add(type: string, name: string, parent?: DeploymentResource, rest: object = {}): DeploymentResource {
  const urn = urnOf({ project: "site", stack: "x" }, [...(parent ? chainOf(parent.urn) : []), type], name);
  resources.push({ urn, type, id: name, parent: parent?.urn, outputs: {}, ...rest });
  return resources.at(-1) as DeploymentResource;
}

const nodes = ["cp", "wk"];
const outputs = { nodes: nodes.map((name) => ({ name })), addons: [], release: { talos: "v1.13.0" } };
add(types.stack, "stack", undefined, { outputs });
const cluster = add(types.talosCluster, "x");
add(types.secrets, "x-secrets", cluster);
for (const name of nodes) add(types.vm, name, cluster, { outputs: { vmId: 1 } });
for (const name of nodes) add(types.configurationApply, name, cluster, { outputs: { node: "::1" } });
add(types.localCommand, "x-bootstrap", cluster);
const kubeconfig = add(types.kubeconfig, "x-kubeconfig", cluster);
const platform = add(types.platformAddons, "x", undefined, { outputs: { addonRecords: {}, keyRecords: "{}" } });
const providers = {
  chart: add(types.kubernetesProvider, "x-kubernetes", platform),
  own: add(types.kubernetesProvider, "apps", undefined, { propertyDependencies: { kubeconfig: [kubeconfig.urn] } }),
  foreign: add(types.kubernetesProvider, "elsewhere"),
};
for (const [name, provider] of Object.entries(providers))
  add(types.helmRelease, name, undefined, { provider: providerReference(provider) });
add(types.localCommand, "x-backups-hold", platform, { dependencies: [kubeconfig.urn] });
add(types.localCommand, "x-backups-schedule", platform);
const state: ExportedState = { deployment: { resources } };

function removedIn(after: ExportedState): string {
  const gone = resources.filter(({ urn }) => !resourcesOf(after).some((each) => each.urn === urn));
  return gone.map(({ urn }) => nameOf(urn)).join(" ");
}

describe("the state of a lost cluster", () => {
  const total: Loss = { vms: nodes, nodes, isEmpty: true };

  it("only keeps its secrets, its steps for data, and what is in other clusters", () => {
    const after = withoutLost(state, total);
    assert.equal(removedIn(after), "cp wk cp wk x-bootstrap x-kubeconfig x-kubernetes apps chart own");
    const { hasSecrets, isBootstrapped, isRebuilt, release } = deployedOf(after);
    assert.deepEqual([hasSecrets, isBootstrapped, isRebuilt, release], [true, undefined, true, undefined]);
    assert.ok(!JSON.stringify(after).includes(kubeconfig.urn));
  });

  it("keeps its bootstrap and its release while a node is left", () => {
    const after = withoutLost(state, { vms: ["cp"], nodes: [], isEmpty: true });
    assert.equal(removedIn(after), "cp x-kubernetes apps chart own");
    assert.deepEqual([deployedOf(after).isRebuilt, deployedOf(after).release], [undefined, outputs.release]);
  });

  it("forgets its add-ons with an empty etcd, but not their encryption keys", () => {
    const recordsAfter = (loss: Loss) =>
      resourcesOf(withoutLost(state, loss)).find(({ urn }) => urn === platform.urn)?.outputs;
    assert.deepEqual(recordsAfter(total), { keyRecords: "{}" });
    assert.deepEqual(recordsAfter({ ...total, isEmpty: false }), platform.outputs);
  });

  it("keeps its objects for a snapshot, and looks for lost data again", () => {
    const after = withoutRestoreSteps(withoutLost(state, { ...total, nodes: ["wk"], isEmpty: false }));
    assert.equal(removedIn(after), "cp wk wk x-backups-hold");
  });
});
