import assert from "node:assert/strict";
import { guardSettingsOf } from "../../../../../src/config/overrides.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { missingConsent, pendingRisks } from "../../../../../src/program/plan/guards/one-run-risks.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../../../support/defaults-site.ts";
import { testCluster } from "../../../../support/site.ts";

const accepting = (...keys: string[]) => ({ acceptRisks: Object.fromEntries(keys.map((key) => [key, true])) });
const storedWith = (...keys: string[]) => guardSettingsOf(testCluster(accepting(...keys)));

describe("a key of acceptRisks", () => {
  const site = defaultsSite();
  const running = (more = {}) => ({ deployed: { ...deployedIn(StoredResources.none), isBootstrapped: true, ...more } });
  const warnings = (cluster: object, existing = {}) => {
    site.cluster("a", cluster);
    return site.plan("a", existing).riskWarnings ?? [];
  };
  const unneeded = (key: string) => [`acceptRisks.${key}: is no longer needed (remove it)`];

  it("gets a warning if it is unknown, even without a state", () => {
    assert.deepEqual(warnings(accepting("exit-node", "anything", "exit-nodes", "csi-backups-nas")), [
      'acceptRisks.exit-node: is not a known risk, so it accepts nothing (did you mean "exit-nodes"?)',
      "acceptRisks.anything: is not a known risk, so it accepts nothing (remove it; docs/reference/guards.md#accepted-risks lists the keys)",
    ]);
  });

  it("gets a warning once its risk is fixed, if the state shows that", () => {
    const key = "CVE-2026-54917";
    const cluster = { addons: { openebs: { settings: { defaultClass: true } }, seaweedfs: true }, ...accepting(key) };
    site.release({ defaults: "v1.4" });
    assert.deepEqual(warnings(cluster, running()), []);
    site.release({ defaults: "v1.4", imageTags: { seaweedfs: "4.55" } });
    assert.deepEqual(warnings(cluster, running()), unneeded(key));
    for (const existing of [{}, running({ isRebuilt: true }), running({ isBootstrapped: false })])
      assert.deepEqual(warnings(cluster, existing), []);
  });

  it("is needed for as long as its patch is there", () => {
    const machine = { patches: [{ cluster: { adminKubeconfig: { certLifetime: "24h" } } }] };
    assert.deepEqual(warnings({ machine, ...accepting("short-kubeconfig") }, running()), []);
    assert.equal(site.plan("a").patchWarnings, undefined, "the accepted risk still has its warning");
    assert.deepEqual(warnings(accepting("short-kubeconfig"), running()), unneeded("short-kubeconfig"));
  });

  it("gets no warning if only a live system or another command knows its risk", () => {
    const keys = ["no-backups", "vm-9999-free", "backup-key-in-media/shop", "token-reaches-local", "move-0a1b2c3d"];
    assert.deepEqual(warnings(accepting(...keys, "upgrade-without-backup-media/openbao-2-5"), running()), []);
  });

  it("gets a warning after the one run that it was for", () => {
    const resources = StoredResources.of([
      { type: types.deletionGuard, urn: "", outputs: { settingsOfGuards: storedWith("move-1") } },
    ]);
    assert.deepEqual(warnings(accepting("move-1", "move-2"), running({ resources })), unneeded("move-1"));
  });

  it("gets a warning once its upgrade is deployed, or if it has no version", () => {
    const addons = { openebs: { settings: { defaultClass: true } }, seaweedfs: true };
    site.release({ defaults: "v1.4", imageTags: { seaweedfs: "4.55" } });
    site.cluster("a", { addons });
    const { objects } = site.plan("a").addons.find(({ name }) => name === "seaweedfs");
    const [done, next, old] = ["-4-55", "-4-56", ""].map((version) => `upgrade-without-backup-seaweedfs${version}`);
    assert.deepEqual(warnings({ addons, ...accepting(done, next, old) }, { delivered: () => objects }), [
      ...unneeded(done),
      ...unneeded(old),
    ]);
  });
});

describe("the consent to one run", () => {
  it("holds until a run has succeeded, and the next one needs another key", () => {
    assert.equal(missingConsent("move-1", {}, undefined), "move-1");
    assert.equal(missingConsent("move-1", { acceptRisks: { "move-1": false } }, undefined), "move-1");
    assert.equal(missingConsent("move-1", accepting("move-1"), storedWith()), undefined);
    assert.equal(missingConsent("move-1", accepting("move-1"), storedWith("move-1")), "move-1-run2");
    const both = ["move-1", "move-1-run2"];
    assert.equal(missingConsent("move-1", accepting(...both), storedWith("move-1")), undefined);
    assert.equal(missingConsent("move-1", accepting(...both), storedWith(...both)), "move-1-run3");
  });

  it("outlasts an `up` whose push is still to come, but not a switch back", () => {
    const key = "kustomization-media";
    const askedAfter = (delivery: string, appsLayout: string) => {
      const config = { ...accepting(key), downstream: { delivery, clusters: { media: { appsLayout } } } };
      return missingConsent(key, config, { ...storedWith(key), pendingRisks: pendingRisks(config) });
    };
    assert.deepEqual(
      [askedAfter("git", "workloads"), askedAfter("git", "single"), askedAfter("direct", "workloads")],
      [undefined, `${key}-run2`, `${key}-run2`],
    );
  });
});
