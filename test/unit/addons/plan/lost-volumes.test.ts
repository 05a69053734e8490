import assert from "node:assert/strict";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { type Deletion, deletionRiskOf, describeLoss } from "../../../../src/addons/plan/lost-volumes.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../../src/config/problems.ts";
import type { Volume } from "../../../../src/operations/observed/storage/claimed-volumes.ts";
import { configOf, factsOf } from "../facts.ts";

const volume = (claim: string, more: Partial<Volume> = {}): Volume => {
  const [namespace = "", name = ""] = claim.split("/");
  return { driver: "driver.longhorn.io", claim: { namespace, name }, isBound: true, ...more };
};
const orders = { group: "postgresql.cnpg.io", kind: "Cluster", name: "orders" };
const volumes = [
  volume("minio/export-minio-0"),
  volume("minio/export-minio-1"),
  volume("shop/data-0", { driver: "csi.proxmox.sinextra.dev" }),
  volume("shop/old", { isBound: false }),
  volume("shop/orders-1", { owner: orders, driver: "openebs.io/local" }),
  volume("powerdns/powerdns-db-1", { owner: { ...orders, name: "powerdns-db" } }),
  volume("kube-system/cache", { release: "coredns" }),
];

const storage = {
  settings: { url: "https://pve01:8006/api2/json", storageClasses: [{ name: "fast", storage: "rbd", default: true }] },
};

/** Returns the claims that would be lost, and whether the deletion is rejected; undefined if no data is at risk. */
function risk(deletion: Deletion, addons: Record<string, unknown> = {}, allowDataLoss: string[] = []) {
  const { addons: planned, problems } = planAddons(configOf({ addons, allowDataLoss }), factsOf("sol"));
  assert.deepEqual(problems, []);
  const found = deletionRiskOf(deletion, { cluster: "sol", addons: planned, catalogue: catalogue(), allowDataLoss });
  const lost = volumes.filter((one) => found?.isLost(one)).map(({ claim }) => `${claim.namespace}/${claim.name}`);
  return found && lost.length > 0 ? { lost, isAllowed: found.isAllowed, subject: found.subject } : undefined;
}

describe("lost volumes", () => {
  const minioClaims = ["minio/export-minio-0", "minio/export-minio-1"];
  const release = { resource: "sol-minio", name: "minio", namespace: "minio" };
  const namespace = { resource: "sol-namespace-minio", name: "minio", kind: "Namespace", group: "" };
  const withMinio = { minio: { settings: { host: "s3.example.net" } }, "proxmox-csi": storage };

  it("include those of a removed add-on, from its first deleted resource on", () => {
    assert.deepEqual(risk(release), { lost: minioClaims, isAllowed: false, subject: "add-on minio" });
    assert.deepEqual(risk(namespace), { lost: minioClaims, isAllowed: false, subject: "namespace minio" });
    const route = { resource: "sol-minio-httproute-minio", name: "minio", namespace: "minio", kind: "HTTPRoute" };
    assert.deepEqual(risk(route)?.lost, minioClaims);
    const secret = { resource: "sol-secret-minio-minio-root", name: "minio-root", namespace: "minio", kind: "Secret" };
    assert.deepEqual(risk(secret)?.lost, minioClaims);
  });

  it("can be allowed by the name of the add-on only", () => {
    for (const deletion of [release, namespace]) {
      assert.equal(risk(deletion, {}, ["minio"])?.isAllowed, true);
      assert.equal(risk(deletion, {}, ["longhorn"])?.isAllowed, false);
    }
  });

  it("include those in a replaced namespace, but not those of a replaced chart with a StatefulSet", () => {
    assert.deepEqual(risk(namespace, withMinio), { lost: minioClaims, isAllowed: false, subject: "namespace minio" });
    assert.equal(risk(release, withMinio), undefined);
  });

  it("include those of a removed driver in all namespaces, even if only the claim was deleted", () => {
    assert.deepEqual(risk({ resource: "sol-longhorn", name: "longhorn" })?.lost, [
      ...minioClaims,
      "shop/old",
      "powerdns/powerdns-db-1",
      "kube-system/cache",
    ]);
    assert.deepEqual(risk({ resource: "sol-proxmox-csi", name: "proxmox-csi" })?.lost, ["shop/data-0"]);
    assert.deepEqual(risk({ resource: "sol-openebs", name: "openebs" })?.lost, ["shop/orders-1"]);
  });

  it("include those of a removed database or database operator", () => {
    const databases = ["shop/orders-1", "powerdns/powerdns-db-1"];
    assert.deepEqual(risk({ resource: "sol-cloudnative-pg", name: "cloudnative-pg" })?.lost, databases);
    const database = { name: "powerdns-db", namespace: "powerdns", kind: "Cluster", group: "postgresql.cnpg.io" };
    const powerdns = { "cloudnative-pg": true, "proxmox-csi": storage, powerdns: { settings: {} } };
    assert.deepEqual(risk({ resource: "sol-powerdns-cluster-powerdns-db", ...database }, powerdns), {
      lost: ["powerdns/powerdns-db-1"],
      isAllowed: false,
      subject: "Cluster powerdns-db of add-on powerdns",
    });
  });

  it("do not include those of an add-on that moves to another delivery or is kept", () => {
    const moved = { ...withMinio, flux: true, minio: { ...withMinio.minio, delivery: "flux" } };
    assert.equal(risk(release, moved), undefined);
    assert.equal(
      risk({ resource: "sol-coredns", name: "coredns", namespace: "kube-system" }, { coredns: false }),
      undefined,
    );
  });

  it("are listed by name, up to a limit", () => {
    assert.equal(describeLoss([volume("minio/a")]), "1 claim would lose its volume: minio/a");
    assert.equal(
      describeLoss(["f", "e", "d", "c", "b", "a"].map((name) => volume(`minio/${name}`))),
      "6 claims would lose their volumes: minio/a, minio/b, minio/c, minio/d, 2 more",
    );
  });
});

describe("allowDataLoss", () => {
  const problems = (allowDataLoss: string[]) =>
    planAddons(configOf({ allowDataLoss, addons: { reloader: true } }), factsOf("sol")).problems.map(sentence);

  for (const { value, says } of [
    { value: ["minio", "downstream/dev"], says: [] },
    {
      value: ["minio", "reloader"],
      says: [
        'allowDataLoss[1]: is an add-on of this cluster, whose data must not be deleted (found "reloader", expected add-ons that were removed; remove it from the list, or remove the add-on with `reloader: false` below addons)',
      ],
    },
    { value: ["mino"], says: ['allowDataLoss[0]: is not an add-on (found "mino"; did you mean "minio"?)'] },
  ]) {
    it(`${says.length > 0 ? "refuses" : "accepts"} ${value.join(" and ")}`, () =>
      assert.deepEqual(problems(value), says));
  }
});
