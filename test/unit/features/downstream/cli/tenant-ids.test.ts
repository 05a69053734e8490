import assert from "node:assert/strict";
import { tenantIdWarnings } from "../../../../../src/features/downstream/cli/tenant-ids.ts";

describe("the ID of a TenantCluster", () => {
  const listed = { media: { id: 1 } };
  const tenant = (name: string, id: number, namespace = name) => ({ metadata: { name, namespace }, spec: { id } });

  it("causes a warning if the stack file or another tenant uses it", () => {
    const warnings = tenantIdWarnings(listed, [tenant("lab", 1), tenant("shop", 5), tenant("blog", 5)]);
    assert.deepEqual(
      warnings.map((text) => text.split(",")[0]),
      [
        "the downstream clusters media and lab have the same ID 1",
        "the downstream clusters shop and blog have the same ID 5",
      ],
    );
  });

  it("can be that of its own entry, or of an object that creates no cluster", () => {
    assert.deepEqual(tenantIdWarnings(listed, [tenant("media", 1), tenant("lab", 5), tenant("copy", 5, "lab")]), []);
  });
});
