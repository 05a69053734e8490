import assert from "node:assert/strict";
import { siteBackup } from "../../../../../src/config/backup.ts";
import { neededFor, waitingFor } from "../../../../../src/features/backups/plan/restore-order.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { ownBackupSettings } from "../../../../support/backup-settings.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("the restore of a volume", () => {
  const own = { manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } }] };
  const withClass = (name: string) => ({ ...own, provides: [`storage-class:${name}`] });
  const volumeIn = (namespace: string) => ({ kind: "volume" as const, namespace, name: "files" });
  function planned(addons: object, volumes = ["shop/files"]) {
    const shared = { ...testShared(), backup: siteBackup.parse(ownBackupSettings) };
    const openebs = { settings: { defaultClass: true } };
    const luna = testCluster({ id: 102, addons: { openebs, ...addons }, backup: { volumes } }, "luna");
    return planCluster("luna", { shared, clusters: { luna } }).addons;
  }

  it("waits for a user's add-on with a storage class", () => {
    assert.ok(neededFor(volumeIn("shop"), planned({ nas: withClass("nas"), shop: own })).includes("nas"));
  });

  it("does not wait for one that needs the application", () => {
    const addons = planned({ nas: { ...withClass("nas"), after: ["shop"] }, shop: own });
    assert.ok(!neededFor(volumeIn("shop"), addons).includes("nas"));
  });

  it("comes before its application if two applications have their own classes", () => {
    const addons = planned({ shop: withClass("shop"), wiki: withClass("wiki") }, ["shop/files", "wiki/files"]);
    for (const name of ["shop", "wiki"]) assert.deepEqual(waitingFor(volumeIn(name), addons), [name]);
    assert.ok(!neededFor(volumeIn("wiki"), addons).includes("shop"));
  });
});
