import assert from "node:assert/strict";
import { clusterSchema } from "../../../../../src/config/cluster.ts";
import { finding } from "../../../../../src/model/findings.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { settled } from "../../../../../src/program/guards/charts/api-rejections.ts";
import { runChanges } from "../../../../../src/program/guards/charts/run-changes.ts";

describe("an error with which the cluster has answered", () => {
  const order = { storage: [], db: ["storage"], shop: ["db"], later: ["shop"], other: [] };
  const neighbors = Object.entries(order).map(([name, after]) => ({ name, after, namespace: { name } }));
  const object = (kind: string, namespace = "shop") => ({ apiVersion: "v1", kind, name: "a", namespace });
  const change = (addon: string, kind: string, stage = "chart") => ({ addon, stage, object: object(kind, addon) });

  function isRefused(reads: string, changes: object[], source = "release"): boolean {
    const claim = /rules|anything/.test(reads) ? object("PersistentVolumeClaim") : undefined;
    const check = {
      release: { name: "shop", namespace: "shop", source, neighbors },
      changes: { objects: claim ? [claim] : [], unchecked: ["doubt"] },
      objections: [{ refusal: finding.refusal("no"), doubt: "doubt", reads, object: claim }],
      findings: [],
      isComplete: reads !== "lookup",
    };
    const [result] = settled([check], () => changes);
    assert.equal(result.findings.length + (result.changes?.unchecked.length ?? 0), 1);
    return result.findings.length > 0;
  }

  for (const [title, reads, changes, source] of [
    ["without other changes", "anything", []],
    ["with Flux", "rules", [change("shop", "Deployment")], "object"],
    ["beside unrelated changes", "rules", [change("other", "Deployment"), change("shop", "Deployment")]],
    [
      "if the class changes too late",
      "rules",
      [change("later", "StorageClass"), change("shop", "StorageClass", "after")],
    ],
    ["if another cluster changes", "rules", [{ cluster: "dev", stage: "before" }]],
    ["if a chart in another namespace fails too", "lookup", [{ addon: "other", stage: "chart" }]],
    ["if no chart installs the kind", "kinds", [change("other", "Deployment"), change("shop", "Secret", "before")]],
  ]) {
    it(`is a refusal ${title}`, () => assert.ok(isRefused(reads, changes, source)));
  }

  for (const [title, reads, changes, source] of [
    ["after an add-on that it indirectly waits for", "rules", [change("storage", "ConfigMap")]],
    ["if the chart changes a class", "rules", [change("shop", "StorageClass")]],
    ["after a job of the chart", "rules", [change("shop", "Job", "hook")]],
    ["after unknown steps", "rules", [{ stage: "before" }]],
    ["if a webhook can read another change", "anything", [change("other", "ConfigMap")]],
    ["if the run sets a Secret", "lookup", [change(undefined, "Secret", "before")]],
    ["if another chart has a new CRD", "kinds", [change("other", "CustomResourceDefinition")]],
    ["if a newer Kubernetes or the user's code can add the kind", "kinds", [{ stage: "before" }]],
    ["if Flux retries until the class changes", "rules", [change("later", "StorageClass", "after")], "object"],
    ["if Flux retries a lookup", "lookup", [], "object"],
    ["in a commit", "rules", [], "git"],
  ]) {
    it(`stays unchecked ${title}`, () => assert.ok(!isRefused(reads, changes, source)));
  }

  it("is not a refusal for a kind that the configuration of the nodes can add", () => {
    const release = { kubernetes: "1.35.0" };
    const changesWith = (patch: object): object[] => {
      const config = clusterSchema.parse({ id: 1, release: "stable", machine: { patches: [patch] } });
      const plan = { addons: [], config, facts: { name: "x", nodes: [], release } };
      return runChanges(plan, { release, resources: StoredResources.none }, {}, false);
    };
    const access = changesWith({ machine: { features: { kubernetesTalosAPIAccess: { enabled: true } } } });
    assert.ok(!isRefused("kinds", access));
    assert.ok(!isRefused("kinds", changesWith({ cluster: { extraManifests: ["https://example.net/crds.yaml"] } })));
    assert.ok(isRefused("kinds", changesWith({ machine: { sysctls: {} } })));
    assert.ok(isRefused("anything", access));
  });

  it("can be resolved by another secret value, another Kubernetes, or a refresh", () => {
    const metadata = { name: "a", namespace: "shop" };
    const secrets = [{ ...metadata, configKey: "key", keys: { password: "{value}" } }];
    const addons = [{ ...neighbors[2], secrets, objects: [], objectsBefore: [] }];
    const __inputs = { apiVersion: "v1", kind: "Secret", metadata, stringData: { password: "old" } };
    const type = "kubernetes:core/v1:Secret";
    const urn = urnOf({ project: "orrery", stack: "x" }, [type], "x-secret-shop-a");
    const resources = StoredResources.of([{ urn, type, outputs: { __inputs } }]);
    const count = (key: string, kubernetes = "1.35.0", isRefreshed = false): number => {
      const plan = { addons, config: {}, facts: { name: "x", nodes: [], release: { kubernetes } } };
      return runChanges(plan, { resources, release: { kubernetes: "1.35.0" } }, { key }, isRefreshed).length;
    };
    assert.deepEqual([count("old"), count("new"), count("old", "1.36.0"), count("old", "1.35.0", true)], [0, 1, 1, 1]);
  });
});
