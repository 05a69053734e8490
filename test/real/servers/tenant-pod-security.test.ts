/**
 * The admission policy for the namespaces of Capsule's tenants on a real API server, without Capsule.
 * @needs etcd kube-apiserver kubectl
 */
import assert from "node:assert/strict";
import { planned } from "../../unit/catalogue/planned.ts";
import { eventually, Servers } from "./servers.ts";

describe("the Pod Security level of a tenant's namespace", () => {
  const [level, owner] = ["pod-security.kubernetes.io/enforce", "capsule.clastix.io/tenant"];
  const refusal = /the tenant oil cannot allow privileged pods; ask your administrator/;
  let servers: Servers;

  const namespace = (name: string, labels?: object) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels },
  });
  const create = (labels?: object) =>
    servers.run(
      ["kubectl", "create", "--as=alice", "--dry-run=server", "--validate=false", "-f", "-"],
      {},
      JSON.stringify(namespace("new", labels)),
    );
  const label = (name: string, labels: object, flags = "--as=alice") =>
    servers.kubectl(
      `patch namespace ${name} ${flags} --dry-run=server --type=merge -p ${JSON.stringify({ metadata: { labels } })}`,
    );

  before(async () => {
    servers = new Servers();
    await servers.startKubernetes();
    servers.kubectl("create clusterrole owner --verb=* --resource=namespaces,namespaces/status");
    servers.kubectl("create clusterrolebinding owner --clusterrole=owner --user=alice");
    servers.apply(
      namespace("oil-web", { [owner]: "oil" }),
      namespace("oil-old", { [owner]: "oil", [level]: "privileged" }),
      namespace("platform"),
    );
    const settings = { privilegedTenants: ["gas"] };
    servers.apply(...planned("sol", "capsule", { settings }, { "cert-manager": true }).objectsBefore);
    await eventually(() => assert.throws(() => label("oil-web", { [level]: "privileged" }), refusal));
  });
  after(() => servers.stop());

  it("cannot become privileged", () => {
    assert.throws(() => create({ [owner]: "oil", [level]: "privileged" }), refusal);
    assert.throws(() => label("oil-web", { [level]: "privileged" }, "--as=alice --subresource=status"), refusal);
    for (const tenant of [null, "gas"])
      assert.throws(() => label("oil-web", { [owner]: tenant, [level]: "privileged" }), refusal);
  });

  it("can be any other, and stays if it is privileged already", () => {
    for (const other of ["baseline", "restricted", null]) label("oil-web", { [level]: other });
    create({ [owner]: "oil" });
    label("oil-old", { team: "a" });
  });

  it("is free for an administrator, a listed tenant, and the namespaces outside tenants", () => {
    label("oil-web", { [level]: "privileged" }, "--field-manager=administrator");
    create({ [owner]: "gas", [level]: "privileged" });
    label("platform", { [level]: "privileged" });
    create({ [level]: "privileged" });
    create();
  });
});
