/** Gives pods passwords from OpenBAO's database secrets engine, with both injectors. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { parse } from "yaml";
import { deployAddons, deployAddonsForSuite, platformCluster } from "./support/platform.ts";
import { startPod, untilReady } from "./support/pods.ts";
import { within } from "./support/wait.ts";

// With SET ROLE, `app` owns new tables. PostgreSQL cannot drop a user who owns one.
const setUp = String.raw`bao secrets enable database
bao write database/config/orders plugin_name=postgresql-database-plugin allowed_roles=shop \
  connection_url='postgresql://{{username}}:{{password}}@orders-rw.shop.svc/app?sslmode=require' \
  username=postgres password="$PASSWORD" password_authentication=scram-sha-256
bao write database/roles/shop db_name=orders default_ttl=1h max_ttl=720h creation_statements="
  CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE app;
  ALTER ROLE \"{{name}}\" SET ROLE app"
echo 'path "database/creds/shop" { capabilities = ["read"] }' | bao policy write shop -
bao write auth/kubernetes/role/shop token_policies=shop \
  bound_service_account_names=default bound_service_account_namespaces=shop`;
const copyAuthority = String.raw`kubectl get secret openbao-server-tls -n openbao -o jsonpath='{.data.ca\.crt}' | base64 -d |
  kubectl create secret generic openbao-ca -n shop --from-file=ca.crt=/dev/stdin`;
const annotations: Record<string, string> = parse(`
vault.hashicorp.com/agent-inject: "true"
vault.hashicorp.com/role: shop
vault.hashicorp.com/tls-secret: openbao-ca
vault.hashicorp.com/ca-cert: /vault/tls/ca.crt
vault.hashicorp.com/agent-inject-template-database: |
  {{- with secret "database/creds/shop" -}}
  postgresql://{{ .Data.username }}:{{ .Data.password }}@orders-rw/app
  {{- end }}
# Without the cache, the first password expires after default_ttl.
vault.hashicorp.com/agent-cache-enable: "true"
`);

const cluster = await platformCluster();
const openbao = { replicas: 1, selfSetUp: {} };
const database = {
  ...{ apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", metadata: { name: "orders" } },
  spec: { instances: 1, storage: { size: "1Gi" }, enableSuperuserAccess: true },
};
const psql = (url: string, statement: string): string => `psql "${url}" -Atqc '${statement}'`;

function asAdministrator(script: string): Promise<string> {
  const login = 'bao login -token-only -method=userpass username=admin password="$BAO_ADMIN_PASSWORD"';
  const command = `export BAO_TOKEN=$(${login})\n${script}`;
  return cluster.kubectl("exec", "--namespace=openbao", "openbao-0", "--", "sh", "-ec", command);
}

/** Starts a pod, and creates a table with its credentials. */
async function logIn(name: string, annotations: object) {
  const container = { image: "ghcr.io/cloudnative-pg/postgresql:18.4-system-trixie" };
  const shell = await startPod(cluster, { metadata: { name, namespace: "shop", annotations }, container });
  const url = await shell("cat /vault/secrets/database");
  const user = await shell(psql(url.trim(), `create table if not exists ${name} (); select session_user`));
  assert.match(user, /^v-kubernet-shop-/);
  return { shell, url: url.trim() };
}

describe("dynamic database passwords on real Talos", () => {
  const addons = {
    "cert-manager": cluster.plan.config.addons["cert-manager"] ?? true,
    "cloudnative-pg": true,
    openebs: { settings: { defaultClass: true } },
    openbao: { settings: openbao },
    shop: { after: ["cloudnative-pg", "openebs"], podSecurity: "restricted", manifests: [database] },
  };
  deployAddonsForSuite(cluster, addons, {});

  it("accepts the configuration of the database", async () => {
    await untilReady(cluster, "--namespace=openbao", "pod/openbao-0");
    await untilReady(cluster, "--namespace=shop", "clusters.postgresql.cnpg.io/orders");
    const { data } = await cluster.get("secret orders-superuser --namespace=shop");
    await asAdministrator(`PASSWORD=${atob(data.password)}\n${setUp}`);
    const env = { ...process.env, KUBECONFIG: join(cluster.site.folder, "kubeconfig") };
    execFileSync("sh", ["-ec", copyAuthority], { env });
  });

  it("gives a pod one password, which works until it is revoked", async () => {
    const { shell, url } = await logIn("first", annotations);
    const leases = await asAdministrator("bao list -format=json sys/leases/lookup/database/creds/shop");
    assert.equal(JSON.parse(leases).length, 1);
    await asAdministrator("bao lease revoke -prefix database/creds/shop");
    await within(60, async () => {
      assert.match(await shell(`${psql(url, "select 1")} 2>&1 || true`), /password authentication failed/);
    });
  });

  it("needs no copy of the CA certificate with the add-on openbao-injector", async () => {
    const { data } = await cluster.get("secret openbao-server-tls --namespace=openbao");
    const url = "https://openbao-active.openbao.svc:8200";
    await deployAddons(cluster, {
      openbao: { settings: { ...openbao, injector: false } },
      "openbao-injector": { settings: { url, mount: "kubernetes", authority: atob(data["ca.crt"]) } },
    });
    const rest = Object.entries(annotations).filter(([key]) => !/tls-secret|ca-cert/.test(key));
    await logIn("second", Object.fromEntries(rest));
  });
});
