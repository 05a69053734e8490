import assert from "node:assert/strict";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { defaultChangeWarnings } from "../../../../src/program/charts/default-changes.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../../support/defaults-site.ts";

describe("the preview of newer defaults", () => {
  const site = defaultsSite();
  function warnings(from: string | undefined, defaults: string, hasValues = false): string[] {
    site.release({ defaults });
    site.cluster("a", {});
    const plan = site.plan("a");
    const { values } = JSON.parse(JSON.stringify(plan.addons.find(({ name }) => name === "cilium")));
    const outputs = from && (() => ({ orreryDefaults: from }));
    return defaultChangeWarnings(plan, {
      ...deployedIn(StoredResources.none),
      outputs,
      chartOf: () => (hasValues ? { values } : {}),
    });
  }

  it("says that Cilium's agents restart, and nothing about add-ons that the cluster lacks", () => {
    for (const from of ["v1.4", "v1.7"])
      assert.match(warnings(from, "v1.8").join("\n"), /^with the defaults v1.8, Cilium's agents restart once[^\n]*$/);
  });

  it("is silent for a new cluster, for other steps, and if Cilium already has the values", () => {
    const all = [
      warnings(undefined, "v1.8"),
      warnings("v1.8", "v1.8"),
      warnings("v1.5", "v1.7"),
      warnings("v1.7", "v1.8", true),
    ];
    assert.deepEqual(all.flat(), []);
  });
});
