import assert from "node:assert/strict";
import { canMoveReplicas, disruptionBudgetOf, replicasOf, tolerationsOf } from "../../../src/addons/placement.ts";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import type { ClusterFacts, NodePlan } from "../../../src/model/facts.ts";
import { nodesForPods, podsOnControlPlanes } from "../../../src/model/scheduling.ts";
import { at } from "../catalogue/planned.ts";
import { configOf, factsOf } from "./facts.ts";

const sol = factsOf("sol");
const [first, , , worker] = sol.nodes;
assert.ok(first && worker);

function tainted(node: NodePlan, effect: "NoSchedule" | "PreferNoSchedule" = "NoSchedule"): NodePlan {
  return { ...node, settings: { taints: [{ key: "dedicated", effect }] } };
}

describe("placement", () => {
  const table: { title: string; facts: ClusterFacts; places: number; copies: number }[] = [
    { title: "three control plane nodes and three workers", facts: sol, places: 3, copies: 2 },
    {
      title: "the same, with pods on control plane nodes",
      facts: { ...sol, podsOnControlPlanes: true },
      places: 6,
      copies: 2,
    },
    { title: "a control plane and a worker", facts: { ...sol, nodes: [first, worker] }, places: 1, copies: 1 },
    {
      title: "three workers, two of them with taints",
      facts: { ...sol, nodes: sol.nodes.map((node) => (/wk0[23]/.test(node.name) ? tainted(node) : node)) },
      places: 1,
      copies: 1,
    },
    { title: "a single node", facts: { ...sol, nodes: [first] }, places: 1, copies: 1 },
    { title: "control plane nodes only", facts: { ...sol, nodes: sol.nodes.slice(0, 3) }, places: 3, copies: 2 },
  ];
  for (const { title, facts, places, copies } of table) {
    it(`${title}: ${places} for pods, ${copies} of a workload`, () => {
      assert.equal(nodesForPods(facts), places);
      assert.equal(replicasOf(facts), copies);
      assert.equal(replicasOf(facts, 5), 5);
      assert.equal(canMoveReplicas(facts, 5), places > 1);
      assert.equal(
        disruptionBudgetOf(facts, 5, { name: "x", namespace: "y", matchLabels: { app: "x" } }).length,
        places > 1 ? 1 : 0,
      );
    });
  }

  it("creates at most one replica of a database per node", () => {
    const instances = (nodes: NodePlan[]) => {
      const { addons } = planAddons(configOf({ addons: { powerdns: true } }), { ...sol, nodes });
      const [database] = addons.find(({ name }) => name === "powerdns")?.objectsBefore ?? [];
      return at(database?.spec, "instances");
    };
    assert.deepEqual([sol.nodes, sol.nodes.slice(0, 5), [first]].map(instances), [3, 2, 1]);
  });

  it("allows a node with several servers of MinIO to be drained, although local volumes cannot move", () => {
    const unavailable = (nodes: NodePlan[]) => {
      const addons = { minio: true, openebs: { settings: { defaultClass: true } } };
      const minio = planAddons(configOf({ addons }), { ...sol, nodes }).addons.find(({ name }) => name === "minio");
      return at(minio?.values, "podDisruptionBudget", "maxUnavailable");
    };
    assert.deepEqual([sol.nodes, [...sol.nodes, { ...worker, name: "solwk04" }]].map(unavailable), [2, 1]);
  });

  it("updates OpenBAO's injector without an additional replica if every node already has one", () => {
    const strategy = (nodes: NodePlan[]) => {
      const { addons } = planAddons(configOf({ addons: { openbao: true } }), { ...sol, nodes });
      return at(addons.find(({ name }) => name === "openbao")?.values, "injector", "strategy");
    };
    const oneLess = { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
    assert.deepEqual([sol.nodes, sol.nodes.slice(0, 5), [first]].map(strategy), [undefined, oneLess, oneLess]);
  });

  it("includes nodes with a soft taint", () => {
    const nodes = sol.nodes.map((node) => tainted(node, "PreferNoSchedule"));
    assert.equal(nodesForPods({ ...sol, nodes }), 3);
  });

  it("tolerates each taint once, regardless of its value", () => {
    const taints = (...values: string[]) => ({
      ...worker,
      settings: { taints: values.map((value) => ({ key: "dedicated", value, effect: "NoExecute" as const })) },
    });
    assert.deepEqual(tolerationsOf([first, taints("a"), taints("b", "c"), tainted(worker)]), [
      { key: "dedicated", operator: "Exists", effect: "NoExecute" },
      { key: "dedicated", operator: "Exists", effect: "NoSchedule" },
    ]);
  });

  it("allows pods on control planes if there are no other nodes, unless the stack file disables it", () => {
    assert.deepEqual(
      [undefined, true, false].map((configured) => [
        podsOnControlPlanes(configured, [first]),
        podsOnControlPlanes(configured, sol.nodes),
      ]),
      [
        [true, false],
        [true, true],
        [false, false],
      ],
    );
  });
});

describe("catalogue: a single-node cluster", () => {
  const single = { ...sol, nodes: [first] };
  for (const addon of catalogue()) {
    it(`${addon.name}: does not prevent the node from being drained`, () => {
      const configured = addon.example ? { settings: addon.example } : true;
      const plan = planAddons(configOf({ addons: { [addon.name]: configured } }), single).addons.find(
        ({ name }) => name === addon.name,
      );
      assert.ok(plan);
      assert.deepEqual(budgetsIn({ values: plan.values, before: plan.objectsBefore, objects: plan.objects }), []);
    });
  }
});

/** Returns enabled disruption budgets with their paths. */
function budgetsIn(value: unknown, path = ""): string[] {
  if (typeof value !== "object" || value === null) return [];
  if ((value as { kind?: unknown }).kind === "PodDisruptionBudget") return [path];
  return Object.entries(value).flatMap(([key, below]) => {
    const place = `${path}/${key}`;
    return /(pdb|disruptionBudget)$/i.test(key) && isOn(below) ? [place] : budgetsIn(below, place);
  });
}

function isOn(budget: unknown): boolean {
  if (typeof budget !== "object" || budget === null) return budget === true;
  const { enabled, minAvailable } = budget as { enabled?: boolean; minAvailable?: number };
  return enabled !== false && minAvailable !== 0 && Object.keys(budget).length > 0;
}
