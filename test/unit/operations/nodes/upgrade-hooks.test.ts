import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { UpgradeHooks } from "../../../../src/operations/nodes/upgrade-hooks.ts";
import { sha256 } from "../../../../src/util/checksums.ts";
import { runMocked } from "../../../support/mocks.ts";

describe("the hook of a cluster's upgrade resource", () => {
  const release = { talos: "v1.14.1", kubernetes: "1.36.8" };

  /** `xwk01` is deployed, and `xwk02` is new. Returns the nodes that wait, and the one for which the upgrade has run. */
  async function run({ isDeployed = false, text = "next", kubernetes = release.kubernetes, isOffline, systems }) {
    const upgraded: string[] = [];
    const { result } = await runMocked(async () => {
      const component = new pulumi.ComponentResource(types.talosCluster, "x");
      const upgrade = new UpgradeHooks(component, "x", {
        facts: {
          name: "x",
          release: { ...release, kubernetes },
          nodes: [{ name: "xwk01", isOffline }, { name: "xwk02" }],
        },
        deployed: {
          release,
          urns: [],
          resources: StoredResources.none,
          nodes: new Map([["xwk01", { address: "a", configurationHash: sha256("stored") }]]),
        },
        systems: {
          nodes: new Map([
            ["xwk01", { isDeployed }],
            ["xwk02", { isDeployed: false }],
          ]),
          ...systems,
        },
        configurations: new Map(["xwk01", "xwk02"].map((name) => [name, pulumi.output(text)])),
        upgradeBefore: async (node) => void upgraded.push(node),
      });
      const waiting = await upgrade.waiting;
      let hooks: pulumi.ResourceHookBinding;
      upgrade.attach(Promise.resolve(waiting[0]), (given) => {
        hooks = given;
        return component;
      });
      await hooks.beforeCreate[0].callback({ urn: "", name: "", type: "" });
      return waiting;
    });
    return [result, upgraded];
  }

  const cases = [
    ["upgrades for a node with another system", {}, ["xwk01"], ["xwk01"]],
    ["makes a new node wait for a new Kubernetes", { kubernetes: "1.37.1" }, ["xwk01", "xwk02"], ["xwk01"]],
    ["does nothing for another setting", { isDeployed: true }, [], []],
    ["does nothing for the same configuration", { text: "stored" }, [], []],
    ["does nothing for an offline node", { isOffline: true }, [], []],
    ["does nothing in an import or before a restore", { systems: { startsNoUpgrade: true } }, [], []],
    ["leaves the decision to the node during a maintenance", { systems: { obstacle: "pve" } }, ["xwk01"], []],
  ];
  for (const [title, situation, ...expected] of cases) {
    it(title, async () => assert.deepEqual(await run(situation), expected));
  }
});
