import assert from "node:assert/strict";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { unplacedPods } from "../../../../src/addons/plan/unplaced-pods.ts";
import { table } from "../../../support/tables.ts";
import { configOf, factsOf } from "../facts.ts";

const nodes = [
  { name: "cp01", role: "controlplane", settings: { labels: { rack: "a" } } },
  { name: "wk01", role: "worker", settings: { labels: { rack: "b" } } },
];
const workload = (pod: object, spec = {}) => ({
  objects: [
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web" },
      spec: { ...spec, template: { spec: pod } },
    },
  ],
});
const rack = (name: string | null) => ({ nodeSelector: { rack: name } });

describe("src/addons/plan: pods that fit no node", () => {
  table("warnings", ({ values = {}, objects = [], ...facts }) => unplacedPods({ nodes, ...facts }, values, objects), [
    [
      "a value that no node has",
      { values: { agent: rack("c") } },
      /^`values.agent.nodeSelector` fits no node: .* rack=c,/,
    ],
    ["a node that doesn't exist", { values: { nodeSelector: { "kubernetes.io/hostname": "wk02" } } }, /hostname=wk02/],
    ["not one that exists", { values: { nodeSelector: { "kubernetes.io/hostname": "wk01" } } }, []],
    ["not a label that another tool can set", { values: { nodeSelector: { gpu: "true" } } }, []],
    ["not a deleted default", { values: rack(null) }, []],
    ["not a disabled part", { values: { agent: { enabled: false, ...rack("c") } } }, []],
    ["not a taint that the chart can tolerate", { values: rack("a") }, []],
    ["not in a downstream cluster", { values: rack("c"), clusterApi: {} }, []],
    ["a manifest without the toleration", workload(rack("a")), /^Deployment web fits no node: .*control-plane\)/],
    ["not if control planes accept pods", { ...workload(rack("a")), podsOnControlPlanes: true }, []],
    ["not a manifest that fits", workload(rack("b")), []],
    ["not one without pods", workload(rack("c"), { replicas: 0 }), []],
    ["not one that Kubernetes rejects", workload({ ...rack("a"), tolerations: "all" }), []],
  ]);

  it("are among the warnings of the add-on", () => {
    const values = { nodeSelector: { "kubernetes.io/hostname": "solwk99" } };
    const { addons } = planAddons(configOf({ addons: { "cert-manager": { values } } }), factsOf("sol"));
    assert.match(String(addons.find(({ name }) => name === "cert-manager")?.warnings), /fits no node: .*solwk99/);
  });
});
