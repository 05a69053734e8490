/** The guards of a user's resources, with the real provider, Helm and garbage collector. */
import assert from "node:assert/strict";
import { packChart } from "../../../src/addons/charts/archive.ts";
import { definitionOf } from "./support/definitions.ts";
import { RealApiSite, useSite } from "./support/real-api-site.ts";

const set = {
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name: "{{ .Values.database }}" },
  spec: {
    ...{ serviceName: "database", selector: { matchLabels: { app: "database" } } },
    template: { metadata: { labels: { app: "database" } }, spec: { containers: [{ name: "a", image: "a" }] } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimSpec() }],
  },
};

function claimSpec() {
  return { storageClassName: "", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
}

describe("the resources of a user's program with a real Kubernetes API", function () {
  const site = new RealApiSite();
  site.addStack("luna");
  site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
  useSite(this, site);

  const [claims, login] = ["persistentvolumeclaims", "secrets/login"].map((end) => `/api/v1/namespaces/default/${end}`);
  const orders = "/apis/example.net/v1/namespaces/default/databases/orders";
  const phaseOf = async (name: string) => (await site.api.get(`${claims}/${name}`))?.status.phase;
  const up = async ({ secret = "login", db = "db", database = "postgres", annotations = {} }, code = 0) => {
    const orders = { apiVersion: "example.net/v1", kind: "Database", metadata: { name: "orders", annotations } };
    site.setResources(`
      new k8s.core.v1.Secret("${secret}", { metadata: { name: "login" }, stringData: { user: "hunter2" } }, options);
      const definition = new k8s.apiextensions.v1.CustomResourceDefinition("databases", ${JSON.stringify(definitionOf("example.net/v1", "Database", "Namespaced"))}, options);
      const provider = new k8s.Provider("other", { kubeconfig: process.env.ORRERY_LAB_KUBECONFIG });
      if ("${db}") new k8s.apiextensions.CustomResource("${db}", ${JSON.stringify(orders)}, { provider, dependsOn: definition });
      const chart = { name: "shop", chart: "${site.folder}/shop.tgz", values: { database: "${database}" }, skipAwait: true };
      new k8s.helm.v3.Release("shop", chart, options);`);
    return (await site.pulumi("up --stack luna --yes --skip-preview --continue-on-error", code)).text;
  };

  before(async () => {
    site.write(
      "shop.tgz",
      packChart("shop", "0.1.0", { "values.yaml": "{}", "templates/set.yaml": JSON.stringify(set) }),
    );
    for (const line of ["stack init shared", "up --stack shared --yes --skip-preview", "stack init luna"])
      await site.pulumi(line);
    await up({});
    const { apiVersion, kind, metadata } = await site.api.get(orders);
    const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }];
    await site.api.create(claims, { metadata: { name: "orders-0", ownerReferences }, spec: claimSpec() });
    for (const name of ["orders-0", "data-postgres-0"])
      await site.tool(`kubectl wait persistentvolumeclaim/${name} --for=jsonpath={.status.phase}=Bound --timeout=300s`);
  });

  it("refuses to rename a resource, or the StatefulSet of a release", async () => {
    const text = await up({ secret: "shop-login", db: "orders", database: "postgresql" }, 1);
    assert.match(text, /cannot create Secret default\/login: the resource Secret login already has it/);
    assert.match(text, /cannot create Database default\/orders: the resource Database db already has it/);
    assert.match(text, /no pod uses the PVC default\/data-postgres-0/);
    assert.doesNotMatch(text, /hunter2/);
    assert.equal((await site.api.get(login))?.data.user, btoa("hunter2"));
    assert.deepEqual([await phaseOf("orders-0"), await phaseOf("data-postgresql-0")], ["Bound", undefined]);
  });

  it("refuses to delete the owner of a PVC, unless it orphans it", async () => {
    assert.match(await up({ db: "" }, 1), /cannot delete Database default\/orders: 1 claim would lose its volume/);
    await up({ annotations: { "pulumi.com/deletionPropagationPolicy": "orphan" } });
    await up({ db: "" });
    assert.deepEqual([await site.api.get(orders), await phaseOf("orders-0")], [undefined, "Bound"]);
  });
});
