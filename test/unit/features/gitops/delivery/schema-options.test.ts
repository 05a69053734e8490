import assert from "node:assert/strict";
import { schemaOptions } from "../../../../../src/features/gitops/delivery/argocd.ts";

describe("schemaOptions", () => {
  const optionsOf = (name: string, version: string) =>
    schemaOptions({ repository: "https://charts.example.net", name, version });

  it("only skips a schema that refers to a URL", () => {
    assert.deepEqual(optionsOf("zitadel", "9.34.1"), { skipSchemaValidation: true });
    assert.deepEqual([optionsOf("zitadel", "10.5.0"), optionsOf("argo-cd", "9.3.7")], [{}, {}]);
  });
});
