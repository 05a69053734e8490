import assert from "node:assert/strict";
import type { ClusterConfig } from "../../../../../../src/config/index.ts";
import { describe as sentence } from "../../../../../../src/config/problems.ts";
import {
  removedClusterProblems,
  removedRouterProblems,
} from "../../../../../../src/program/plan/guards/settings/immutable-settings.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { stateOf } from "../../../../../support/stored-state.ts";

const component = "urn:pulumi:sol::orrery::orrery:index:DownstreamClusters";
const cluster = "kubernetes:cluster.x-k8s.io/v1beta2:Cluster";
const tenant = "kubernetes:platform.orrery.example.net/v1alpha1:TenantCluster";
const deployed = deployedIn(
  stateOf({
    [`${component}$${cluster}::sol-cluster-media`]: { type: cluster, outputs: {} },
    [`${component}$${tenant}::sol-tenantcluster-dev`]: { type: tenant, outputs: {} },
  }),
);

describe("downstream clusters that were removed from the stack file", () => {
  const refusal = (name: string) =>
    `downstream.clusters.${name}: cannot be removed while the cluster runs, because all its machines and their data would be deleted (add it again, or delete the cluster permanently with \`allowDataLoss: [downstream/${name}]\`)`;
  for (const { clusters, allowDataLoss = [], says } of [
    { clusters: ["media", "dev"], says: [] },
    { clusters: ["media"], says: [refusal("dev")] },
    { clusters: [], says: [refusal("media"), refusal("dev")] },
    { clusters: ["dev"], allowDataLoss: ["downstream/media"], says: [] },
  ]) {
    const kept = clusters.join(" and ") || "none";
    it(`${says.length > 0 ? "are not deleted" : "can be deleted"} with ${kept} left and ${allowDataLoss.length} allowed`, () => {
      const downstream =
        clusters.length > 0 ? { clusters: Object.fromEntries(clusters.map((name) => [name, {}])) } : undefined;
      const config = { downstream, allowDataLoss } as unknown as ClusterConfig;
      assert.deepEqual(removedClusterProblems(deployed, config).map(sentence), says);
    });
  }
});

describe("routers that were removed from the stack file", () => {
  const command = "urn:pulumi:sol::orrery::orrery:index:Network$command:remote:Command";
  const outputs = { type: "command:remote:Command", outputs: {} };
  const state = deployedIn(
    stateOf({ [`${command}::sol-router`]: outputs, [`${command}::sol-downstream-router`]: outputs }),
  );
  const refused = (
    own: string | undefined,
    downstream: string | undefined,
    clusters: object = { media: {} },
    allowDataLoss: string[] = [],
  ) => {
    const config = {
      allowDataLoss,
      network: { mode: "vlan", router: own },
      downstream: { clusters, network: { router: downstream } },
    } as unknown as ClusterConfig;
    return removedRouterProblems(state, config, "sol").map(({ path }) => path);
  };

  it("are reported while machines use them", () => {
    assert.deepEqual(refused("vyos01", "vyos01"), []);
    assert.deepEqual(refused(undefined, "vyos01"), ["network.router"]);
    assert.deepEqual(refused("vyos01", undefined), ["downstream.network.router"]);
    assert.deepEqual(refused("vyos01", undefined, {}), []);
    assert.deepEqual(refused(undefined, undefined, undefined, ["network.router"]), ["downstream.network.router"]);
  });
});
