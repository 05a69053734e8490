import assert from "node:assert/strict";
import { z } from "zod";
import { acmeCannotSign, acmeProblems, acmeRefusals, untrustedNamesProblem } from "../../catalogue/acme.ts";
import { type Addon, defineAddon, isAddon } from "../../catalogue/addon.ts";
import { catalogue } from "../../catalogue/addons/index.ts";
import { gpuNodes } from "../../catalogue/gpu-nodes.ts";
import { issuerNeed, secondDefaults } from "../../catalogue/named-things.ts";
import { nodeFolder } from "../../catalogue/node-folder.ts";
import { budgetOf, copiesOf, movesOneByOne } from "../../catalogue/placement.ts";
import { planAddons } from "../../catalogue/plan/addon-plan.ts";
import { emptyOutcome } from "../../cli/summary/outcome.ts";
import { configOf, factsOf } from "./catalogue/facts.ts";

describe("what was written against an earlier release", () => {
  const facts = factsOf("sol");
  const example = defineAddon({
    name: "example",
    description: "an add-on in the first format",
    sources: [],
    chart: { repository: "https://charts.example.net", name: "example", version: "1.2.3" },
    namespace: { name: "example", podSecurity: "restricted" },
    settings: z.strictObject({ replicas: z.number().optional() }),
    values: (cluster, { replicas }) => ({
      replicaCount: copiesOf(cluster, replicas),
      podDisruptionBudget: { enabled: movesOneByOne(cluster, copiesOf(cluster, replicas)) },
    }),
    objects: (cluster, _, platform) =>
      platform?.addons.includes("cilium")
        ? budgetOf(cluster, 2, { name: "example", namespace: "example", matchLabels: {} })
        : [],
    definitions: [{ group: "example.net", version: "v1", namespaced: ["Example"] }],
    leftTo: "Talos",
  });

  it("an add-on file has the same meaning", () => {
    assert.ok(isAddon(example));
    assert.deepEqual(
      [example.keptBy, example.definitions],
      ["Talos", { "example.net/v1": { namespaced: ["Example"] } }],
    );
    const entries = [...catalogue(), { ...example, name: "example" } as Addon];
    const { addons, problems } = planAddons(configOf({ addons: { example: true } }), facts, entries);
    const { values, objects = [] } = addons.find(({ name }) => name === "example") ?? {};
    assert.deepEqual(problems, []);
    assert.deepEqual(values, { replicaCount: 2, podDisruptionBudget: { enabled: true } });
    assert.deepEqual(
      objects.map(({ kind }) => kind),
      ["PodDisruptionBudget"],
    );
  });

  it("an add-on file finds its helpers", () => {
    assert.deepEqual([acmeCannotSign, acmeRefusals], [untrustedNamesProblem, acmeProblems]);
    assert.equal(issuerNeed("own", "issuer").capability, "cluster-issuer:own");
    assert.equal(
      secondDefaults(
        "classes",
        ["a", "b"].map((name) => ({ name, default: true })),
      ).length,
      1,
    );
    assert.equal(nodeFolder("/var/data", "example").nodes, "all");
    assert.deepEqual(gpuNodes(facts, undefined, []), []);
  });

  it("an add-on file finds the helpers that have moved to the folder of an add-on", async () => {
    for (const name of ["app-role", "vault-login", "cilium-announcements", "gateway-api-version"]) {
      assert.notDeepEqual(Object.keys(await import(`../../catalogue/${name}.ts`)), [], name);
    }
  });

  it("a script finds `letGo` in the JSON document", () => {
    const outcome = emptyOutcome("luna");
    outcome.leftToGit = ["urn:1"];
    assert.deepEqual(JSON.parse(JSON.stringify(outcome)).letGo, ["urn:1"]);
  });
});
