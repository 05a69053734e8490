import assert from "node:assert/strict";
import { stringify } from "yaml";
import type { NodeObject } from "../../../src/operations/clients/objects.ts";
import { metadataFindings } from "../../../src/operations/pending-settings/metadata.ts";

function kindsFor(ageSeconds: number, labels: object, settings: object = {}): string[] {
  const creationTimestamp = new Date(Date.now() - ageSeconds * 1000).toISOString();
  const object = { metadata: { name: "one", creationTimestamp, labels }, spec: {} } as NodeObject;
  const machine = { type: "worker", nodeLabels: { a: "1", b: "2" }, nodeAnnotations: { c: "3" }, ...settings };
  return metadataFindings("luna", object, stringify({ version: "v1alpha1", machine })).map(({ kind }) => kind);
}

describe("labels and annotations that Talos has not set", () => {
  const both = ["labels", "annotations"];
  const cases: [string, Parameters<typeof kindsFor>, string[]][] = [
    ["are expected on a node that has just registered", [30, {}], []],
    ["are expected if the cluster's clock is a little ahead", [-30, {}], []],
    ["are reported on an older node", [180, {}], both],
    ["are reported if the cluster's clock is far ahead", [-3600, {}], both],
    ["are reported on a new node that has some of them", [30, { a: "1" }], both],
    ["are reported on a new node that needs no labels", [30, {}, { nodeLabels: {} }], ["annotations"]],
    [
      "are explained by a taint that a new worker cannot set",
      [30, {}, { nodeTaints: { d: "4:NoSchedule" } }],
      ["taints"],
    ],
  ];
  for (const [title, args, kinds] of cases) it(title, () => assert.deepEqual(kindsFor(...args), kinds));
});
