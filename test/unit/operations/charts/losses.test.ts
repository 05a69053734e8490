import assert from "node:assert/strict";
import { isKeptBy, keepClaims } from "../../../../src/operations/charts/kept-claims.ts";
import { lossesOf } from "../../../../src/operations/charts/losses.ts";
import { unusedClaims } from "../../../../src/operations/charts/unused-claims.ts";
import { releaseOf } from "../../../../src/operations/observed/storage/claimed-volumes.ts";
import { lossFinding } from "../../../../src/program/guards/charts/release-refusals.ts";
import { toolReplies } from "../../../support/guards.ts";

describe("the data that an upgrade deletes", () => {
  const replies = toolReplies();
  const object = (apiVersion: string, kind: string, name: string, spec = {}, more = {}) => ({
    ...{ apiVersion, kind, spec },
    metadata: { name, namespace: "shop", ...more },
  });
  const claim = (name: string, more = {}, phase = "Bound") => ({
    ...object("v1", "PersistentVolumeClaim", name, {}, more),
    status: { phase },
  });
  const set = (replicas: number, persistentVolumeClaimRetentionPolicy = {}) =>
    object("apps/v1", "StatefulSet", "db", {
      replicas,
      persistentVolumeClaimRetentionPolicy,
      volumeClaimTemplates: [{ metadata: { name: "data" } }],
    });
  const lost = async (live, result?): Promise<string[]> =>
    (await lossesOf("", [{ live, result }])).flatMap(({ volumes, instances }) => [
      ...volumes.map(({ claim }) => claim.name),
      ...instances,
    ]);

  it("is refused, unless allowDataLoss names it", async () => {
    replies.set(/get persistentvolumeclaims/, [claim("data")]);
    const [loss] = await lossesOf("", [{ live: claim("data") }]);
    const [refusal, allowed] = ["other", "data"].map((name) =>
      lossFinding({ name: "shop", path: "addons.shop" }, loss, {
        stack: "x",
        allowDataLoss: [`shop/persistentvolumeclaim/${name}`],
      }),
    );
    assert.match(refusal.text, /deletes PersistentVolumeClaim shop\/data: 1 claim would lose/);
    assert.equal(refusal.kind, "refusal");
    assert.deepEqual([allowed.kind, allowed.allowedBy, allowed.effects], ["warning", "allowDataLoss", ["data-loss"]]);
  });

  it("can be kept with an annotation, unless Helm or the check would ignore that", () => {
    const hint = (object: object, volumes = [{ claim: claim("data").metadata }]): string =>
      lossFinding(
        { name: "shop", path: "addons.shop" },
        { object, isDeleted: true, volumes, instances: [] },
        { stack: "x", allowDataLoss: [] },
      ).text;
    assert.match(hint(claim("data")), /annotate persistentvolumeclaim data --namespace shop \S+=keep.*allowDataLoss/);
    assert.doesNotMatch(hint(claim("data", { annotations: { "helm.sh/hook": "pre-upgrade" } })), /annotate/);
    assert.doesNotMatch(hint(claim("data"), []), /annotate/);
  });

  it("differs from bound claims that stay without a user", async () => {
    replies.set(/get persistentvolumeclaims/, [
      claim("data-db-0"),
      claim("data-db-1", {}, "Pending"),
      claim("data-db-2"),
    ]);
    const volumes = [{ persistentVolumeClaim: { claimName: "data-db-0" } }];
    const web = object("apps/v1", "Deployment", "web", { template: { spec: { volumes } } });
    const unused = async (...all: object[]) =>
      (await unusedClaims("", all)).map(({ name, isReplaced }) => `${name} ${isReplaced ? "replaced" : "removed"}`);
    assert.deepEqual(await unused({ live: set(2) }), ["data-db-0 removed"]);
    const renamed = { ...set(1), metadata: { ...set(1).metadata, name: "primary" } };
    const database = object("postgresql.cnpg.io/v1", "Cluster", "db", { storage: { size: "1Gi" } });
    for (const result of [renamed, database, { ...web, spec: {} }])
      assert.deepEqual(await unused({ live: set(2) }, { result }), ["data-db-0 replaced"]);
    assert.deepEqual(await unused({ live: set(2) }, { result: object("v1", "Service", "db") }), ["data-db-0 removed"]);
    assert.deepEqual(await unused({ live: set(3), result: set(0) }), []);
    assert.deepEqual(await unused({ live: set(0) }, { result: renamed }), ["data-db-0 replaced"]);
    assert.deepEqual(await unused({ live: web, result: { ...web, spec: {} } }), ["data-db-0 replaced"]);
    assert.deepEqual(await unused({ live: set(2) }, { result: web }), []);
    assert.deepEqual(await unused({ live: set(2), result: set(3) }), []);
  });

  it("includes the bound claims of a namespace", async () => {
    replies.set(/get persistentvolumeclaims/, [claim("a"), claim("b", {}, "Pending"), claim("c", { namespace: "c" })]);
    assert.deepEqual(await lost(object("v1", "Namespace", "shop")), ["a"]);
  });

  it("follows the retention policy of a StatefulSet", async () => {
    replies.set(/get persistentvolumeclaims/, [claim("data-db-0"), claim("data-db-1"), claim("data-db-old-1")]);
    assert.deepEqual(await lost(set(2)), []);
    assert.deepEqual(await lost(set(2), set(1, { whenDeleted: "Delete" })), []);
    assert.deepEqual(await lost(set(2, { whenDeleted: "Delete" })), ["data-db-0", "data-db-1"]);
    assert.deepEqual(await lost(set(2), set(1, { whenScaled: "Delete" })), ["data-db-1"]);
  });

  it("includes the claims that a database owns through another object", async () => {
    const ownedBy = ({ apiVersion, kind, metadata: { name } }) => ({ ownerReferences: [{ apiVersion, kind, name }] });
    const database = object("example.net/v1", "Database", "main");
    const instance = object("example.net/v1", "Instance", "main-1", {}, ownedBy(database));
    const data = claim("data", ownedBy(instance));
    replies.set(/get persistentvolumeclaims/, [data]);
    replies.set(/get --filename/, { kind: "List", items: [database, instance, data] });
    assert.deepEqual(await lost(database), ["data"]);
    assert.deepEqual(await lost(object("example.net/v1", "Database", "other")), []);
  });

  it("includes the claims without an owner that are named after a database", async () => {
    replies.set(/get persistentvolumeclaims/, [claim("pgdata-main-0"), claim("pgdata-domain-0")]);
    assert.deepEqual(await lost(object("acid.zalan.do/v1", "postgresql", "main", { volume: {} })), ["pgdata-main-0"]);
    assert.deepEqual(await lost(object("cert-manager.io/v1", "Certificate", "main")), []);
    assert.deepEqual(await lost(object("monitoring.coreos.com/v1", "Prometheus", "main", { storage: {} })), []);
  });

  it("includes the objects of a definition, and is unknown without an answer", async () => {
    const definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.net");
    assert.deepEqual(await lost(definition), []);
    replies.set(/get widgets/, [object("example.net/v1", "Widget", "first")]);
    assert.deepEqual(await lost(definition), ["shop/first"]);
    replies.set(/get persistentvolumes/, new Error("connection refused"));
    await assert.rejects(lost(definition), /connection refused/);
  });

  it("is protected without Helm from an upgrade that drops the definition of a database", async () => {
    const database = object("example.net/v1", "Database", "main");
    const data = claim("data", { ownerReferences: [{ ...database, name: "main" }] });
    const annotations = { "meta.helm.sh/release-name": "operator" };
    const protect = (kind: string) => {
      const spec = { group: "example.net", names: { kind } };
      replies.set(/get customresourcedefinitions/, [
        object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "a", spec, { annotations }),
      ]);
      return keepClaims("", [{ name: "operator", namespace: "shop" }]).finally(() =>
        replies.delete([...replies.keys()].at(-1)),
      );
    };
    replies.set(/get persistentvolumeclaims/, [data]).set(/get --filename/, { kind: "List", items: [database, data] });
    replies.set(/patch customresourcedefinition/, new Error("patched"));
    await protect("Other");
    await assert.rejects(protect("Database"), /patched/);
  });

  it("only trusts Orrery's own resource policy in an upgrade by Helm", () => {
    const annotations = {
      "helm.sh/resource-policy": "keep",
      "orrery/kept-in-upgrades": "true",
      "meta.helm.sh/release-name": "shop",
    };
    assert.equal(isKeptBy({}, claim("data", { annotations })), true);
    assert.equal(isKeptBy({ application: "shop" }, claim("data", { annotations })), false);
    assert.equal(releaseOf(claim("data", { annotations })), "shop");
  });
});
