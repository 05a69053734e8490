import assert from "node:assert/strict";
import { unknown } from "../../../../src/lab/protocol/properties.ts";
import { openRig } from "./rig.ts";

describe("the dry run of the lab's provider", () => {
  it("refuses a field that the definition lacks, unless the object has an unknown value", async () => {
    const rig = await openRig();
    const schema = { openAPIV3Schema: { properties: { spec: { properties: { size: { type: "string" } } } } } };
    rig.kubernetes.api("luna").create({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "widgets.example.net" },
      spec: { group: "example.net", names: { kind: "Widget" }, versions: [{ name: "v1", served: true, schema }] },
    });
    const widget = { apiVersion: "example.net/v1", kind: "Widget", metadata: { name: "a" } };
    const tryOut = (spec: object) =>
      rig.type("kubernetes:example.net/v1:Widget").dryRun?.({ ...widget, spec }, rig.context);
    tryOut({ size: "s" });
    assert.throws(() => tryOut({ note: "new" }), /\.spec\.note: field not declared in schema$/);
    tryOut({ note: "new", size: unknown });
  });
});
