import assert from "node:assert/strict";
import { exampleKey } from "../../../../../src/addons/backup-store.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { clusterWarnings } from "../../../../../src/program/cluster/warnings.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { check } from "../../plan/images/site.ts";

function warningsOf(changes: Record<string, unknown>): string {
  const deployed = deployedIn(StoredResources.none);
  const { plan } = check(changes, {}, deployed);
  const found = { published: plan.shared, guests: [], deployed, unfinished: [], heldBecause: "held" };
  return clusterWarnings("x", plan, found as never).join("\n");
}

describe("warnings about likely typos", () => {
  it("name a misspelled label, unless its add-on is disabled", () => {
    const withLabel = (key: string, isOn: boolean): string =>
      warningsOf({ labels: { [key]: "true" }, addons: { "metrics-server": isOn, "kubelet-csr-approver": isOn } });
    assert.match(withLabel("metrics-servr", true), /labels\.metrics-servr: selects no add-on.*"metrics-server"/);
    assert.doesNotMatch(withLabel("metrics-servr", false), /selects no/);
    for (const key of ["metrics-server", "metrics"]) assert.doesNotMatch(withLabel(key, true), /selects no/);
  });

  it("name the region of Amazon's endpoint if the bucket has another one", () => {
    const proposed = (host: string, more = {}): string | undefined => {
      const access = { bucket: "backups", accessKeyId: "a", publicKey: exampleKey };
      const settings = { ...access, endpoint: `https://${host}`, ...more };
      return /set `region: (.*?)`/.exec(warningsOf({ addons: { "talos-backup": { settings } } }))?.[1];
    };
    assert.equal(proposed("s3.eu-central-1.amazonaws.com"), "eu-central-1");
    assert.equal(proposed("s3-us-gov-west-1.amazonaws.com/"), "us-gov-west-1");
    assert.equal(proposed("s3.dualstack.eu-west-1.amazonaws.com", { region: "eu-west-2" }), "eu-west-1");
    assert.equal(proposed("s3.eu-west-1.amazonaws.com", { region: "eu-west-1" }), undefined);
    assert.equal(proposed("s3.amazonaws.com"), undefined);
    assert.equal(proposed("s3.eu-west-1.example.net"), undefined);
  });
});
