import assert from "node:assert/strict";
import { CustomResource } from "@pulumi/kubernetes/apiextensions/customResource.js";
import { CustomResourceDefinition } from "@pulumi/kubernetes/apiextensions/v1/customResourceDefinition.js";
import { Secret } from "@pulumi/kubernetes/core/v1/secret.js";
import { types } from "../../../src/model/resource-types.ts";
import { Cluster } from "../../../src/program/public.ts";
import { byHand } from "../support/by-hand.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("the objects of the user's own program", () => {
  const site = new ProgramSite();
  const settings = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
  const database = {
    apiVersion: "example.net/v1",
    kind: "Database",
    metadata: { name: "orders", namespace: "default" },
  };
  /** @param secrets options of the resources that have the Secret, by their names */
  const program =
    ({ secrets = { login: {} }, db = "db", type = "Opaque" } = {}) =>
    () => {
      const { kubernetes: provider } = new Cluster("luna", settings, { folder: site.work });
      const login = { metadata: { name: "login", namespace: "default" }, stringData: { user: "shop" }, type };
      for (const [name, opts] of Object.entries(secrets)) new Secret(name, login, { provider, ...opts });
      new Secret("generated", { type }, { provider });
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      const spec = {
        ...{ group: "example.net", scope: "Namespaced", names: { kind: "Database", plural: "databases" } },
        versions: [{ name: "v1", served: true, storage: true, schema }],
      };
      const metadata = { name: "databases.example.net" };
      const dependsOn = new CustomResourceDefinition("databases", { metadata, spec }, { provider });
      if (db) new CustomResource(db, database, { provider, dependsOn });
    };
  const has = (kind: string, name: string) =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .some((each) => each.kind === kind && each.metadata.name === name && !each.metadata.deletionTimestamp);

  before(async () => {
    await site.deploy("shared");
    assert.equal(await site.pulumi("up", program()), "");
    await byHand(site, "luna", ({ api }) => {
      const { apiVersion, kind, metadata } = api.live(database);
      const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }];
      const claimRef = { name: "orders-0", namespace: "default" };
      const claim = {
        kind: "PersistentVolumeClaim",
        metadata: { ...claimRef, ownerReferences },
        spec: { volumeName: "disk" },
      };
      const volume = {
        kind: "PersistentVolume",
        metadata: { name: "disk" },
        spec: { claimRef, nfs: { server: "nas", path: "/" } },
      };
      for (const object of [volume, claim])
        api.setStatus(api.apply({ apiVersion: "v1", ...object }), { phase: "Bound" });
    });
  });
  after(() => site.remove());

  it("can be replaced, unless the old resource would then delete the new object", async () => {
    const warnings: string[] = [];
    const onOutput = (text: string) => warnings.push(...(text.match(/warning: .*/g) ?? []));
    for (const verb of ["preview", "up"] as const)
      assert.equal(await site.pulumi(verb, program({ type: "example.net/other" }), { onOutput }), "");
    assert.deepEqual(warnings, []);
    assert.equal(await site.pulumi("up", program()), "");
    const replace = site.resources().flatMap(({ urn }) => (urn.endsWith("::login") ? urn : []));
    assert.match(await site.pulumi("up", program(), { replace }), /cannot replace Secret default\/login: /);
    assert.ok(has("Secret", "login"));
  });

  it("survive a rename of their resources", async () => {
    const errors = await site.pulumi("up", program({ secrets: { "shop-login": {} }, db: "orders" }), {
      continueOnError: true,
    });
    assert.match(errors, /cannot create Secret default\/login: the resource Secret login already has it/);
    assert.match(errors, /cannot create Database default\/orders: the resource Database db already has it/);
    assert.deepEqual([has("Secret", "login"), has("Database", "orders")], [true, true]);
  });

  it("survive a rename if the run leaves out the new name", async () => {
    for (const flags of [{ target: ["**::login"] }, { exclude: ["**::shop-login"] }]) {
      const errors = await site.pulumi("up", program({ secrets: { "shop-login": {} } }), flags);
      assert.match(errors, /cannot delete Secret default\/login: the resource Secret shop-login still has it/);
      assert.ok(has("Secret", "login"));
    }
  });

  it("keep the PVCs that they own, and get a new resource name with an alias", async () => {
    const secrets = { "shop-login": { aliases: [{ name: "login" }], retainOnDelete: true } };
    const errors = await site.pulumi("up", program({ secrets, db: "" }));
    assert.match(errors, /cannot delete Database default\/orders: 1 claim would lose its volume: default\/orders-0;/);
    assert.doesNotMatch(errors, /Secret/);
    assert.ok(has("PersistentVolumeClaim", "orders-0"));
  });

  it("stay if a retained resource leaves the program", async () => {
    assert.equal(await site.pulumi("up", program({ secrets: {} })), "");
    assert.ok(has("Secret", "login"));
    assert.ok(!site.resources().some(({ urn }) => urn.endsWith("login")));
  });

  it("keep their PVCs without the deletion guard, which only a successful `up` creates", async () => {
    await site.withEngine("luna", async (stack) => {
      const state = await stack.state.read();
      const { deployment } = state;
      deployment.resources = deployment.resources.filter(({ urn }) => !urn.includes(types.deletionGuard));
      await stack.state.replace(await stack.state.read(), state);
    });
    assert.match(await site.pulumi("up", program({ secrets: {}, db: "" })), /1 claim would lose its volume/);
    assert.ok(has("PersistentVolumeClaim", "orders-0"));
  });

  it("do not stop the destroy of a program whose edit was never deployed", async () => {
    assert.equal(await site.pulumi("destroy", program({ secrets: {}, db: "" })), "");
    assert.equal(site.vmCount(), 0);
  });
});
