import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { useAddonsOf } from "../../../../src/addons/plan/addon-folder.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { deletionRiskOf } from "../../../../src/addons/plan/lost-volumes.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../../src/config/problems.ts";
import { configOf, factsOf } from "../facts.ts";

const chart = { repository: "https://charts.example.net/", version: "1.0.0" };
const object = (apiVersion: string, kind: string, more = {}) => ({
  apiVersion,
  kind,
  metadata: { name: "a" },
  ...more,
});
const plan = (addons: object) => planAddons(configOf({ addons }), factsOf("sol"));

describe("own add-ons", () => {
  it("have a chart with their name, their values and a namespace", () => {
    const { addons, problems } = plan({ coredns: true, shop: { chart, values: { any: 1 } } });
    const shop = addons.find(({ name }) => name === "shop");
    assert.deepEqual(problems, []);
    assert.deepEqual(shop.chart, { name: "shop", repository: "https://charts.example.net", version: "1.0.0" });
    assert.deepEqual(
      [shop.values, shop.namespace, shop.after],
      [{ any: 1 }, { name: "shop", podSecurity: "baseline" }, ["coredns"]],
    );
  });

  it("follow the add-on that defines a kind, and only put namespaced kinds into their namespace", () => {
    const manifests = [
      object("v1", "ConfigMap"),
      object("storage.k8s.io/v1", "StorageClass"),
      object("cert-manager.io/v1", "ClusterIssuer"),
    ];
    const own = plan({ "cert-manager": true, own: { manifests } }).addons.at(-1);
    assert.deepEqual(own.after, ["cert-manager"]);
    assert.deepEqual(
      own.objects.map(({ metadata }) => metadata.namespace),
      ["own", undefined, undefined],
    );
  });

  for (const definer of ["volsync", "volsync-kopia"]) {
    it(`follow ${definer}, the enabled one of two add-ons that define a kind`, () => {
      const manifests = [object("volsync.backube/v1alpha1", "ReplicationSource")];
      const { addons, problems } = plan({ "snapshot-controller": true, [definer]: true, own: { manifests } });
      assert.deepEqual(problems, []);
      assert.deepEqual(addons.find(({ name }) => name === "own").after, [definer]);
    });
  }

  for (const [addons, message] of [
    [
      { own: { manifests: [object("cert-manager.io/v1", "Issuer")] } },
      /^addons.own: needs add-on cert-manager, .*\(enable cert-manager\)$/,
    ],
    [{ own: { chart, after: ["cilum"] } }, /^addons.own.after\[0\]: .*cilium/],
    [{ a: { chart, after: ["b"] }, b: { chart, after: ["a"] } }, /dependency cycle: a -> b -> a/],
    [{ reloader: { chart } }, /^addons.reloader.chart.repository: is only for your own add-ons/],
    [{ reloader: true, "reloader-objects": { chart } }, /needs for a part of the add-on reloader/],
    [
      {
        a: { manifests: [object("v1", "Service", { metadata: { name: "b-service-a" } })] },
        "a-service-b": { manifests: [object("v1", "Service")] },
      },
      /its Service a-service-b\/a would have the same name in Pulumi's state as the Service a\/b-service-a of a/,
    ],
    [{ My_Chart: { chart, namespace: "a" } }, /is not a valid name/],
    [{ own: { manifests: [], values: {} } }, /values: has no effect without chart/],
    [{ own: { manifests: [object("v1", "Secret", { data: { a: "b" } })] } }, /is a Secret in plain text/],
    [
      { own: { manifests: [object("v1", "Service"), object("v1", "Service")] } },
      /manifests\[1\]: repeats Service own\/a/,
    ],
  ]) {
    it(`are refused: ${message.source}`, () => {
      const problems = plan(addons).problems.map(sentence);
      assert.equal(problems.length, 1, problems.join("\n"));
      assert.match(problems[0], message);
    });
  }

  it("can begin with the name of an add-on of the catalogue", () => {
    const own = { "flux-operator": { chart, namespace: "flux-system" }, "cert-manager-webhook-example": { chart } };
    assert.deepEqual(plan({ ...own, "cert-manager": true, "minio-objects": { chart } }).problems, []);
  });

  it("do not lose their volumes with the add-on whose name they begin with", () => {
    const context = { cluster: "sol", addons: plan({}).addons, catalogue: catalogue(), allowDataLoss: ["minio"] };
    const volume = { isBound: true, claim: { namespace: "own", name: "data" } };
    for (const deletion of [
      { resource: "sol-minio-backup", name: "minio-backup" },
      { resource: "sol-cilium-extras", name: "cilium-extras" },
      { resource: "sol-minio-cluster-cluster-db", kind: "Cluster", name: "db" },
    ]) {
      const risk = deletionRiskOf({ ...deletion, namespace: "own" }, context);
      assert.deepEqual([risk.subject, risk.isLost(volume), risk.isAllowed], ["namespace own", true, false]);
    }
  });

  it("keep their volumes after their definition was removed, also in a namespace that stays", () => {
    const context = { cluster: "sol", addons: plan({}).addons, catalogue: catalogue(), allowDataLoss: [] };
    const volume = (release: string) => ({ isBound: true, release, claim: { namespace: "kube-system", name: "data" } });
    for (const deletion of [{ namespace: "kube-system" }, { namespace: "kube-system", kind: "HelmRelease" }]) {
      const risk = deletionRiskOf({ resource: "sol-shop", name: "shop", ...deletion }, context);
      assert.deepEqual(
        [risk.isLost(volume("shop")), risk.isLost(volume("other")), risk.isAllowed],
        [true, false, false],
      );
    }
  });

  it("are read from the folder addons of a project, where they can replace an entry", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-addons-"));
    const text = `import { defineAddon, noSettings } from "${new URL("../../../../src/addons/public.ts", import.meta.url)}";
      export default defineAddon({ description: "mine", sources: [], namespace: { name: "default" }, settings: noSettings });`;
    const mine = () => catalogue().flatMap(({ name, description }) => (description === "mine" ? name : []));
    try {
      mkdirSync(join(project, "addons"));
      for (const file of ["web.ts", "reloader.ts", "_shared.ts", "web.test.ts", ".#web.ts", "README.md"]) {
        writeFileSync(join(project, "addons", file), text);
      }
      useAddonsOf(project);
      assert.deepEqual(mine(), ["reloader", "web"]);
    } finally {
      rmSync(project, { recursive: true });
      useAddonsOf(project);
    }
    assert.deepEqual(mine(), []);
  });
});
