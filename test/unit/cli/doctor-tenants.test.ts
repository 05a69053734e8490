import assert from "node:assert/strict";
import { checkTenants } from "../../../cli/doctor/tenants.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { testCluster, testShared } from "../../support/site.ts";

function findingsOf(more: object): { message: string; fix: string }[] {
  const addons = {
    ...{ "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true },
    crossplane: true,
  };
  const downstream = { proxmox: { url: "https://pve01.example.net:8006" }, clusters: { media: { id: 1 } }, ...more };
  const files = { shared: testShared(), clusters: { sol: testCluster({ addons, downstream }) } };
  const results = checkTenants({ files, plans: { sol: planCluster("sol", files) } });
  assert.ok(results.every(({ result }) => result === "warned"));
  return results.flatMap(({ findings }) => findings);
}

describe("doctor, about tenants", () => {
  it("warns until the IDs of the stack file are reserved", () => {
    assert.match(String(findingsOf({ crossplane: true })[0]?.fix), /set downstream.tenantLimits/);
    assert.deepEqual(findingsOf({ crossplane: true, tenantLimits: {} }), []);
    assert.deepEqual(findingsOf({}), []);
  });
});
