/**
 * Runs the scripts of the services for downstream clusters. One Kubernetes API stands for all clusters.
 * Stand-in: Vault replaces OpenBAO, which neither Debian nor conda-forge has.
 * @needs etcd kube-apiserver kubectl vault postgres
 * @slow
 */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openbaoSetUp } from "../../../src/catalogue/openbao/set-up.ts";
import { repositoryObjects } from "../../../src/features/downstream/resources/cluster-plan.ts";
import { registrarPolicy } from "../../../src/features/downstream/resources/services/vault.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { platformConfig } from "../../support/platform.ts";
import { testCluster, testShared } from "../../support/site.ts";
import { containerOf, eventually, Servers } from "./servers.ts";

function planned(vault: unknown, databases = {}) {
  const clusters = {
    media: { id: 1, databases, labels: { "openbao-injector": "true", "proxmox-csi": "true" } },
    games: { id: 2, infrastructure: "harvester" },
  };
  const sol = testCluster(platformConfig({ vault, dns: true, clusters }));
  return planCluster("sol", { shared: testShared(), clusters: { sol } }).downstream ?? assert.fail();
}

describe("services for downstream clusters, with real servers", () => {
  const servers = new Servers();
  const plan = planned(true);
  const objectOf = (kind: string, name: string, from = plan) =>
    repositoryObjects(from).find((each) => each.kind === kind && each.metadata.name === name) ?? assert.fail(name);
  const tokenOf = (namespace: string, account: string, options = "") =>
    servers.kubectl(`create token ${account} --namespace ${namespace}${options}`);

  before(async () => {
    await servers.startKubernetes();
    const inside = (plan.addons.media ?? []).flatMap(({ objects }) => objects);
    const builtIn = [...repositoryObjects(plan), ...inside].filter(({ apiVersion }) =>
      /^(v1|(apps|batch|rbac.authorization.k8s.io|admissionregistration.k8s.io)\/v1)$/.test(apiVersion),
    );
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const namespaces = new Set(builtIn.flatMap(({ metadata }) => metadata.namespace ?? []));
    servers.apply(
      ...[...namespaces].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } })),
    );
    servers.apply(...builtIn);
    servers.kubectl("create serviceaccount plex");
  });
  after(() => servers.stop());

  it("have pods that the level restricted admits, and only pods with an agent need the injector", () => {
    const create = (spec: object, namespace?: string, annotations = {}) => {
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "test", namespace, annotations }, spec };
      return servers.run(["kubectl", "create", "--dry-run=server", "-f", "-"], {}, JSON.stringify(pod));
    };
    servers.kubectl("create serviceaccount default --namespace downstream-services");
    for (const { metadata, spec } of repositoryObjects(plan).filter(({ kind }) =>
      /^(Deployment|CronJob)$/.test(kind),
    )) {
      const outer = spec as { jobTemplate?: { spec: never }; template: { spec: object } };
      assert.match(create((outer.jobTemplate?.spec ?? outer).template.spec, metadata.namespace), /created/);
    }
    const spec = { serviceAccountName: "plex", containers: [{ name: "plex", image: "plex" }] };
    assert.throws(
      () => create(spec, "default", { "vault.hashicorp.com/agent-inject": "true" }),
      /failed calling webhook/,
    );
  });

  describe("OpenBAO or Vault", () => {
    let root = "";
    const bao = (token: string, line: string, input?: object | string) =>
      servers.run(
        ["bao", ...line.split(" ")],
        { VAULT_TOKEN: token },
        typeof input === "object" ? JSON.stringify(input) : input,
      );
    const login = (cluster: string, role: string, jwt: string) =>
      bao("", `write -field=token auth/downstream-${cluster}/login -`, { role, jwt });

    function register(cluster: string, credential: string, from = plan): void {
      const { command, env } = containerOf(objectOf("CronJob", `${cluster}-vault`, from));
      const { HOME: _, ...own } = env;
      servers.run(command, {
        ...own,
        ...servers.env,
        PASSWORDS_FOLDER: servers.folder,
        ENDPOINT: servers.endpoint,
        CLUSTER_CA_FILE: servers.authority,
        CREDENTIAL_FILE: servers.file("credential", credential),
        TOKEN_FILE: servers.file("token", tokenOf("downstream-services", "register-downstream")),
      });
    }

    before(async () => {
      root = await servers.startVault();
      // The requests of OpenBAO's first start, with what it would read from its pod.
      servers.kubectl("create serviceaccount openbao");
      servers.kubectl(
        "create clusterrolebinding openbao --clusterrole system:auth-delegator --serviceaccount default:openbao",
      );
      const local: Record<string, object> = {
        "auth/userpass/users/admin": { password: "initial" },
        "auth/kubernetes/config": {
          kubernetes_host: servers.endpoint,
          kubernetes_ca_cert: readFileSync(servers.authority, "utf8"),
          token_reviewer_jwt: tokenOf("default", "openbao"),
        },
      };
      const { initialize } = openbaoSetUp({ clusters: [], authority: "sol", domains: [] }) as { initialize: object[] };
      const requests = initialize.flatMap(Object.values).flatMap(({ request }) => request.flatMap(Object.values));
      for (const { path, data } of requests.slice(1)) bao(root, `write ${path} -`, { ...data, ...local[path] });
      for (const key of ["media/default/db", "media/other/db", "games/db"])
        bao(root, `kv put secret/${key} token=${key}`);
    });

    it("registers a cluster, again, and a later one after the administrator's password has changed", () => {
      register("media", "initial");
      bao(root, "write auth/userpass/users/admin/password password=changed");
      register("media", "initial");
      register("games", "initial");
      const mounts = Object.keys(JSON.parse(bao(root, "auth list -format=json")));
      assert.deepEqual(
        mounts.filter((mount) => mount.startsWith("downstream-")),
        ["downstream-games/", "downstream-media/"],
      );
    });

    it("lets external-secrets read the keys of its cluster and no others", () => {
      const token = login("media", "external-secrets", tokenOf("external-secrets", "vault-login"));
      assert.equal(
        bao(token, "read -field=data -format=json secret/data/media/other/db").includes("media/other/db"),
        true,
      );
      assert.throws(() => bao(token, "read secret/data/games/db"), /permission denied/);
      assert.throws(() => login("media", "external-secrets", tokenOf("default", "plex")), /not authorized/);
    });

    it("signs certificates for the cluster's names and no others", () => {
      const options = ` --as system:serviceaccount:cert-manager:cert-manager --audience vault://vault`;
      const jwt = tokenOf("cert-manager", "vault-login", `${options} --audience ${servers.endpoint}`);
      const token = login("media", "cert-manager", jwt);
      const sign = (name: string) => {
        const key = ["-newkey", "rsa:2048", "-nodes", "-keyout", join(servers.folder, "request.key")];
        const csr = servers.run(["openssl", "req", "-new", ...key, "-subj", `/CN=${name}`]);
        return new X509Certificate(bao(token, "write -field=certificate pki/sign/downstream-media -", { csr })).subject;
      };
      for (const name of ["plex.media.example.net", "*.media.example.net", "media"])
        assert.equal(sign(name), `CN=${name}`);
      for (const name of ["bao.example.net", "games", "localhost"]) assert.throws(() => sign(name), /not allowed/);
    });

    it("gives an agent the secrets and the database credentials of its namespace", async () => {
      const address = await servers.startPostgres();
      bao(root, "secrets enable database");
      const connection = { connection_url: `postgres://admin@${address}/postgres?sslmode=disable` };
      bao(root, "write database/config/db -", {
        plugin_name: "postgresql-database-plugin",
        allowed_roles: "*",
        ...connection,
      });
      const role = { db_name: "db", creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'` };
      for (const name of ["media.default", "media.other"]) bao(root, `write database/roles/${name} -`, role);
      const destination = join(servers.folder, "injected");
      const config = { role: "apps", token_path: servers.file("plex-token", tokenOf("default", "plex")) };
      const contents = `{{ with secret "database/creds/media.default" }}{{ .Data.username }}{{ end }}`;
      const agent = {
        exit_after_auth: true,
        auto_auth: { method: [{ type: "kubernetes", mount_path: "auth/downstream-media", config }] },
        template: [{ destination, contents }],
      };
      bao("", `agent -config=${servers.file("agent.json", JSON.stringify(agent))}`);
      const user = readFileSync(destination, "utf8");
      assert.equal(
        servers.run(["psql", `postgres://${user}@${address}/postgres`, "-tAc", "select current_user"]),
        user,
      );
      const token = login("media", "apps", tokenOf("default", "plex"));
      assert.match(bao(token, "read secret/data/media/default/db"), /media\/default\/db/);
      for (const path of ["database/creds/media.other", "secret/data/media/other/db"]) {
        assert.throws(() => bao(token, `read ${path}`), /permission denied/);
      }
    });

    it("registers a cluster with the AppRole and the policy that the docs describe", () => {
      const page = readFileSync(join(import.meta.dirname, "../../../docs/shared-services.md"), "utf8");
      assert.ok(page.includes(registrarPolicy("pki")));
      bao(root, "auth disable downstream-games");
      bao(root, "policy write register-downstream -", registrarPolicy("pki"));
      bao(
        root,
        "write auth/approle/role/register-downstream role_id=register-downstream token_policies=register-downstream",
      );
      const secretId = bao(root, "write -field=secret_id -f auth/approle/role/register-downstream/secret-id");
      register("games", secretId, planned({ url: "https://vault.example.net:8200" }));
      const token = login("games", "external-secrets", tokenOf("external-secrets", "vault-login"));
      assert.match(bao(token, "read secret/data/games/db"), /games\/db/);
    });

    describe("with databases in the stack file", () => {
      const postgres = new Servers();
      const oldPolicy = registrarPolicy("pki").split("\n").slice(0, 4).join("\n");
      let address = "";
      let url = "";
      const sql = (target: string, statement: string): string => servers.run(["psql", target, "-wqtAc", statement]);
      const asAdmin = (statement: string): string => sql(`postgres://admin@${address}/app`, statement);
      const credentials = (cluster: string, namespace: string, role: string): string =>
        bao(login(cluster, "apps", tokenOf(namespace, "plex")), `read downstream-media/creds/${role}`);
      function give(databases: Record<string, string[]>, password = "changed"): void {
        const [host, port] = address.split(":");
        const common = { host, port: Number(port), sslMode: "disable", adminSecret: "shop/orders-superuser" };
        const entries = Object.entries(databases).map(([name, namespaces]) => [name, { ...common, namespaces }]);
        const from = planned(true, Object.fromEntries(entries));
        servers.apply(objectOf("CronJob", "media-vault", from));
        register("media", password, from);
      }

      before(async () => {
        address = await postgres.startPostgres(true);
        const password = "a@b/c:d %&?#";
        servers.file("orders", password);
        const roles = `create role app; create role postgres superuser login password '${password}'`;
        for (const statement of [roles, "create database app owner app"])
          sql(`postgres://admin@${address}/postgres`, statement);
        servers.kubectl("create namespace plex");
        servers.kubectl("create serviceaccount plex --namespace plex");
      });
      after(() => postgres.stop());

      it("prints the command for the policy of release 1.2, and tries an outdated password only once", () => {
        bao(root, "policy write register-downstream -", oldPolicy);
        give({}, "initial");
        assert.throws(() => give({ orders: ["plex"] }, "initial"), /invalid username or password/);
        assert.throws(
          () => give({ orders: ["plex"] }, "initial"),
          ({ stderr }: { stderr: string }) => {
            assert.match(stderr, /^the policy register-downstream does not allow databases/);
            servers.run(["sh", "-ec", stderr.slice(stderr.indexOf("\n"))], { VAULT_TOKEN: root });
            return bao(root, "policy read register-downstream") === registrarPolicy("pki");
          },
        );
      });

      it("leaves an engine of the user alone", () => {
        bao(root, "secrets enable -path=downstream-media database");
        bao(root, "write downstream-media/roles/own db_name=own");
        assert.throws(() => give({ orders: ["plex"] }), /path is already in use/);
        assert.match(bao(root, "list downstream-media/roles"), /own/);
        bao(root, "secrets disable downstream-media");
      });

      it("updates the policy of release 1.2, and gives an agent a password with the template of the manual", () => {
        bao(root, "policy write register-downstream -", oldPolicy);
        bao(root, "write sys/auth/downstream-media/tune description=");
        give({ orders: ["plex"] });
        const page = readFileSync(join(import.meta.dirname, "../../../docs/shared-services.md"), "utf8");
        const contents = /\{\{- with secret.*?end \}\}/s.exec(page)?.[0].replace("orders.example.net", address);
        const destination = join(servers.folder, "url");
        const config = { role: "apps", token_path: servers.file("plex-token", tokenOf("plex", "plex")) };
        const method = [{ type: "kubernetes", mount_path: "auth/downstream-media", config }];
        const agent = { exit_after_auth: true, auto_auth: { method }, template: [{ destination, contents }] };
        bao("", `agent -config=${servers.file("agent.json", JSON.stringify(agent))}`);
        url = readFileSync(destination, "utf8");
        assert.equal(sql(url, "create table films (); select current_user"), "app");
      });

      it("gives other namespaces and clusters nothing", () => {
        assert.throws(() => credentials("media", "default", "media.plex.orders"), /permission denied/);
        assert.throws(() => credentials("media", "default", "media.default.orders"), /unknown role/);
        assert.throws(() => credentials("games", "plex", "media.plex.orders"), /permission denied/);
      });

      it("keeps passwords and adds a namespace while the Secret of another database is missing", () => {
        assert.throws(() => give({ late: ["plex"], orders: ["plex", "default"] }), /cannot set up the database late/);
        assert.match(credentials("media", "default", "media.default.orders"), /password/);
        assert.equal(sql(url, "select 1"), "1");
      });

      it("deletes the users of a removed namespace and of the last database, and keeps their tables", () => {
        const users = (): string => asAdmin("select count(*) from pg_roles where rolname like 'v-%'");
        give({ orders: ["default"] });
        assert.throws(() => sql(url, "select 1"), /password authentication failed/);
        assert.throws(() => credentials("media", "plex", "media.plex.orders"), /unknown role/);
        assert.equal(users(), "1");
        give({});
        assert.deepEqual([users(), asAdmin("select count(*) from films")], ["0", "0"]);
        assert.throws(() => bao(root, "read downstream-media/config/orders"), /No value found/);
      });

      it("blocks a role whose users it cannot delete, and tries again", () => {
        give({ orders: ["plex"] });
        const answer = credentials("media", "plex", "media.plex.orders");
        const [user, lease] = [
          /v-[\w.-]+/.exec(answer.split("username")[1] ?? ""),
          /downstream-media\/[\w./]+/.exec(answer),
        ];
        asAdmin(`create table own (); alter table own owner to "${user}"; select pg_sleep(1)`);
        assert.throws(() => give({}), /cannot delete the users of media.plex.orders/);
        assert.throws(() => credentials("media", "plex", "media.plex.orders"), /empty creation statements/);
        assert.throws(() => bao(root, `lease renew ${lease}`), /past the max TTL/);
        asAdmin("drop table own");
        give({});
        assert.equal(asAdmin(`select count(*) from pg_roles where rolname = '${user}'`), "0");
      });

      it("fails if it cannot list the roles", () => {
        bao(root, "policy write register-downstream -", registrarPolicy("pki").replace(',"list"', ""));
        assert.throws(() => give({}), /Error listing/);
      });
    });
  });

  describe("the loop over machines", () => {
    const infrastructure = "infrastructure.cluster.x-k8s.io";
    const open = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    async function define(group: string, kind: string): Promise<void> {
      const plural = `${kind.toLowerCase()}s`;
      const versions = [{ name: "v1beta2", served: true, storage: true, schema: open }];
      const metadata = { name: `${plural}.${group}` };
      const spec = { group, scope: "Namespaced", names: { kind, plural }, versions };
      servers.apply({ apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata, spec });
      await eventually(() => servers.kubectl(`get ${metadata.name}`));
    }
    function machine(namespace: string, name: string, kind: string, vm: object, status = {}): object[] {
      const spec = {
        infrastructureRef: { name: `${name}-vm` },
        bootstrap: { dataSecretName: `${name}-bootstrap-data` },
      };
      return [
        { apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Machine", metadata: { name, namespace }, spec, status },
        { apiVersion: `${infrastructure}/v1beta2`, kind, metadata: { name: `${name}-vm`, namespace }, ...vm },
      ];
    }
    const node = (name: string) => ({ apiVersion: "v1", kind: "Node", metadata: { name } });
    function startLoop(cluster: string): void {
      const name = `${cluster}-machines`;
      const { command, env } = containerOf(objectOf("Deployment", name));
      const KUBECONFIG = servers.kubeconfig(name, tokenOf(cluster, name), cluster);
      servers.start(command, { ...env, ...servers.env, KUBECONFIG, CLUSTER_KUBECONFIG: servers.env.KUBECONFIG });
    }
    before(async () => {
      await define("cluster.x-k8s.io", "Machine");
      for (const kind of ["HarvesterMachine", "ProxmoxMachine"]) await define(infrastructure, kind);
    });

    it("creates a job for each machine on Harvester that waits, and gives a node its provider ID", async () => {
      const vm = (address: string) => ({
        spec: { providerID: "harvester://1" },
        status: { allocatedIPAddress: address },
      });
      servers.apply(
        ...machine("games", "a-running", "HarvesterMachine", vm("10.10.40.33"), { nodeRef: { name: "a-running" } }),
        ...machine("games", "b-pending", "HarvesterMachine", {}),
        ...machine("games", "c-waiting", "HarvesterMachine", vm("10.10.40.34")),
        ...machine("games", "d-joined", "HarvesterMachine", vm("10.10.40.35")),
        node("d-joined"),
      );
      startLoop("games");
      await eventually(() =>
        assert.equal(servers.kubectl("get node d-joined -o jsonpath={.spec.providerID}"), "harvester://1"),
      );
      const { items } = JSON.parse(servers.kubectl("get jobs --namespace games -o json"));
      assert.equal(items.length, 1);
      const { containers, volumes } = items[0].spec.template.spec;
      assert.deepEqual(
        [containers[0].args[2], volumes[0].secret.secretName, items[0].metadata.ownerReferences[0].name],
        ["--nodes=10.10.40.34", "c-waiting-bootstrap-data", "c-waiting"],
      );
    });

    it("labels a node with its host on Proxmox VE, and annotates it with its VM ID", async () => {
      const vm = { spec: { virtualMachineID: 101501 }, status: { proxmoxNode: "pve02" } };
      servers.apply(
        ...machine("media", "worker", "ProxmoxMachine", vm, { nodeRef: { name: "worker" } }),
        node("worker"),
      );
      startLoop("media");
      const selector = "topology.kubernetes.io/region=proxmox,topology.kubernetes.io/zone=pve02";
      await eventually(() => assert.equal(servers.kubectl(`get nodes -o name --selector ${selector}`), "node/worker"));
      const { annotations } = JSON.parse(servers.kubectl("get node worker -o json")).metadata;
      assert.equal(annotations["proxmox.sinextra.dev/instance-id"], "101501");
    });
  });
});
