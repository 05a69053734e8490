import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import type { ClusterFacts } from "../../../src/model/facts.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, planned, refused, storage } from "./planned.ts";

describe("catalogue: zitadel", () => {
  const others = { ...storage, "cloudnative-pg": true };

  it("creates its database before the chart, and reads the password from its Secret", () => {
    const configured = { settings: { database: { instances: 2, storageGiB: 5, storageClass: "fast" } } };
    const { objectsBefore, values, after } = planned("sol", "zitadel", configured, others);
    assert.deepEqual(
      objectsBefore.map(({ kind, metadata }) => [kind, metadata.name, metadata.namespace]),
      [["Cluster", "zitadel-database", "zitadel"]],
    );
    assert.deepEqual(at(objectsBefore[0], "spec", "storage"), { size: "5Gi", storageClass: "fast" });
    assert.deepEqual(after, ["cloudnative-pg"]);
    const env = at(values, "env") as { valueFrom: { secretKeyRef: { name: string } } }[];
    assert.deepEqual(
      env.map(({ valueFrom }) => valueFrom.secretKeyRef.name),
      ["zitadel-database-app", "zitadel-database-app", "zitadel-admin"],
    );
    assert.deepEqual(at(values, "initJob", "command"), "zitadel");
  });

  it("has a route only on the configured gateway", () => {
    const gateway = { name: "public", namespace: "gateways" };
    const configured = { settings: { gateway, host: "id.example.net" } };
    const { values } = planned("luna", "zitadel", configured, others, ["gateway:gateways/public"]);
    for (const part of [at(values, "gateway", "httpRoute"), at(values, "login", "gateway", "httpRoute")]) {
      assert.deepEqual(part, { enabled: true, parentRefs: [gateway], hostnames: ["id.example.net"] });
    }
    assert.equal(at(values, "zitadel", "configmapConfig", "ExternalDomain"), "id.example.net");
    assert.deepEqual(at(planned("luna", "zitadel", true, others).values, "gateway", "httpRoute"), { enabled: false });
  });

  const own = { name: "public", namespace: "envoy-gateway-system" };
  for (const [gateway, expected] of [
    [own, { ...own, port: 443 }],
    [
      { ...own, sectionName: "http" },
      { ...own, sectionName: "http" },
    ],
  ]) {
    it(`uses ${JSON.stringify(expected)}, because the gateway also has a listener without TLS`, () => {
      const needed = { ...others, "cert-manager": true, "envoy-gateway": { settings: { gateway: {} } } };
      const { values } = planned("luna", "zitadel", { settings: { gateway } }, needed);
      assert.deepEqual(at(values, "login", "gateway", "httpRoute", "parentRefs"), [expected]);
      const { objects } = planned("luna", "minio", { settings: { gateway, servers: 1 } }, needed);
      assert.deepEqual(at(objects[0]?.spec, "parentRefs"), [expected]);
    });
  }

  it("keeps the job that closes the registration beside the stack file's extraManifests", () => {
    const kinds = (values: object) =>
      planned("luna", "zitadel", { values }, others).values.extraManifests.map(({ kind }) => kind);
    const own = { apiVersion: "v1", kind: "Secret", metadata: { name: "smtp" } };
    assert.deepEqual(kinds({ extraManifests: [own] }), ["ConfigMap", "Job", "Secret"]);
    for (const extraManifests of [[], null]) assert.deepEqual(kinds({ extraManifests }), ["ConfigMap", "Job"]);
  });

  it("describes the full login name of its first user", () => {
    const names = (cluster: "sol" | "terra", settings: object) =>
      planned(cluster, "zitadel", { settings }, others).secrets.map(({ description }) => description)[1];
    const told = (name: string) =>
      `initial password of Zitadel's user ${name}, with upper-case and lower-case letters, digits and symbols`;
    assert.equal(names("sol", {}), told("admin@sol.auth.sol.example.net"));
    assert.equal(names("terra", { host: "id.example.net" }), told("admin@terra.id.example.net"));
  });

  it("requires a host name, a database operator and storage", () => {
    const { domain: _, ...facts } = factsOf("sol");
    const { problems } = planAddons(configOf({ addons: { zitadel: true } }), facts);
    assert.deepEqual(
      problems.map(({ path, message }) => `${path}: ${message}`),
      [
        "addons.zitadel: needs crd:postgresql.cnpg.io, which no enabled add-on provides",
        "addons.zitadel: needs default-storage-class, which no enabled add-on provides",
        "addons.zitadel.settings.host: is needed, because the cluster has no domain",
      ],
    );
  });
});

describe("catalogue: login with OpenID Connect", () => {
  const repository = { url: "https://git.example.net/clusters.git" };

  /** Returns problems and plans of a cluster whose API server has an issuer, or none. */
  function plan(addons: Record<string, unknown>, oidcIssuer?: string) {
    const facts: ClusterFacts = { ...factsOf("sol"), ...(oidcIssuer ? { oidcIssuer } : {}) };
    return planAddons(configOf({ addons: { ...storage, ...addons } }), facts);
  }

  const argocd = (login: Record<string, unknown>) => ({ argocd: { settings: { repository, login } } });

  it("uses the API server's issuer by default", () => {
    const { addons, problems } = plan(argocd({ clientId: "argo" }), "https://auth.example.net/");
    assert.deepEqual(problems, []);
    const found = addons.find(({ name }) => name === "argocd");
    assert.match(
      String(at(found?.values, "configs", "cm", "oidc.config")),
      /^issuer: https:\/\/auth\.example\.net\/$/m,
    );
    assert.match(
      String(at(found?.values, "configs", "cm", "oidc.config")),
      /clientSecret: \$argocd-login:client-secret/,
    );
    assert.deepEqual(at(found?.values, "configs", "rbac"), {
      "policy.default": "",
      "policy.csv": "g, argocd-admins, role:admin\ng, argocd-readers, role:readonly\n",
      scopes: "[groups]",
    });
    assert.deepEqual(
      found?.secrets.map(({ configKey, labels }) => [configKey, labels]),
      [["argocdClientSecret", { "app.kubernetes.io/part-of": "argocd" }]],
    );
  });

  it("only keeps the last slash of an issuer that is known to have it", () => {
    const result = (issuer: string, exactIssuer?: boolean, ofApiServer?: string) => {
      const { addons } = plan(argocd({ clientId: "argo", issuer, exactIssuer }), ofApiServer);
      const { values, warnings = [] } = addons.find(({ name }) => name === "argocd") ?? assert.fail();
      const [, used] = /^issuer: (.*)/m.exec(String(at(values, "configs", "cm", "oidc.config"))) ?? [];
      return [used, warnings.some((text) => text.includes("login.exactIssuer"))];
    };
    const [plain, slash] = ["https://auth.example.net", "https://auth.example.net/"];
    assert.deepEqual(result(plain), [plain, false]);
    assert.deepEqual(result(slash), [plain, true]);
    assert.deepEqual(result(slash, false), [plain, false]);
    assert.deepEqual(result(slash, true), [slash, false]);
    assert.deepEqual(result(slash, undefined, slash), [slash, false]);
    for (const known of [`${slash}application/o/argo/`, "https://shop.eu.auth0.com/"])
      assert.deepEqual(result(known), [known, false]);
  });

  it("requires an issuer", () => {
    const stack = { "kube-prometheus-stack": { settings: { login: { clientId: "grafana" } } } };
    assert.deepEqual(
      plan({ ...argocd({ clientId: "argo" }), ...stack }).problems.map(({ path }) => path),
      ["addons.argocd.settings.login.issuer", "addons.kube-prometheus-stack.settings.login.issuer"],
    );
  });

  const grafana: [string, Record<string, unknown>, string[]][] = [
    [
      "Zitadel",
      {},
      [
        "https://auth.example.net/oauth/v2/authorize",
        "https://auth.example.net/oauth/v2/token",
        "https://auth.example.net/oidc/v1/userinfo",
      ],
    ],
    [
      "another issuer",
      { endpoints: { authorize: "https://a.net/1", token: "https://a.net/2", userinfo: "https://a.net/3" } },
      ["https://a.net/1", "https://a.net/2", "https://a.net/3"],
    ],
  ];
  for (const [who, more, urls] of grafana) {
    it(`sends users of Grafana to ${who}`, () => {
      const login = { issuer: "https://auth.example.net", clientId: "grafana", ...more };
      const { values, secrets } = planned("sol", "kube-prometheus-stack", { settings: { login } }, storage);
      const found = at(values, "grafana", "grafana.ini", "auth.generic_oauth");
      assert.deepEqual(
        ["auth_url", "token_url", "api_url"].map((key) => at(found, key)),
        urls,
      );
      assert.equal(at(found, "client_secret"), undefined);
      assert.ok(secrets.some(({ configKey }) => configKey === "grafanaClientSecret"));
    });
  }

  for (const [groupsClaim, name] of [
    ["groups", "groups"],
    ["cognito:groups", '"cognito:groups"'],
  ]) {
    it(`finds administrators of Grafana in the claim ${groupsClaim}`, () => {
      const login = { issuer: "https://auth.example.net", clientId: "grafana", groupsClaim };
      const { values } = planned("sol", "kube-prometheus-stack", { settings: { login } }, storage);
      assert.equal(
        at(values, "grafana", "grafana.ini", "auth.generic_oauth", "role_attribute_path"),
        `contains(${name}[*], 'grafana-admins') && 'Admin' || contains(${name}[*], 'grafana-readers') && 'Viewer'`,
      );
    });
  }
});

describe("catalogue: Git repositories with SSH", () => {
  const repository = { url: "ssh://git@git.example.net/clusters.git", username: "git" };
  for (const [engine, key] of [
    ["argocd", "sshPrivateKey"],
    ["flux", "identity and known_hosts"],
  ] as const) {
    it(`need another Secret than the one with a token: ${engine}`, () => {
      const settings = { repository };
      assert.deepEqual(refused("sol", { [engine]: { settings } }), [
        `addons.${engine}.settings.repository.url: uses SSH, which needs a Secret with ${key} instead of a token; a URL with https://; or create the Secret yourself and set addons.${engine}.existingSecrets to true`,
      ]);
      assert.deepEqual(refused("sol", { [engine]: { settings, existingSecrets: true } }), []);
    });
  }

  it("are read with that Secret by Flux, with or without a user", () => {
    const settings = { repository: { url: repository.url } };
    const [source] = planned("sol", "flux", { settings, existingSecrets: true }).objects;
    assert.deepEqual(at(source?.spec, "secretRef"), { name: "cluster-repository" });
  });
});

describe("catalogue: argocd", () => {
  const url = "https://git.example.net/clusters.git";

  it("reads a folder as one application", () => {
    const [application] = planned("sol", "argocd", { settings: { repository: { url } } }).objects;
    assert.equal(application?.kind, "Application");
    assert.equal(at(application, "spec", "source", "path"), "clusters/sol/apps");
  });

  it("or reads each subfolder as a separate application", () => {
    const repository = { url, layout: "folders", path: "here" };
    const [set] = planned("sol", "argocd", { settings: { repository } }).objects;
    assert.equal(set?.kind, "ApplicationSet");
    assert.deepEqual(at(set, "spec", "generators"), [
      { git: { repoURL: url, revision: "HEAD", directories: [{ path: "here/*" }] } },
    ]);
    assert.equal(at(set, "spec", "template", "spec", "destination", "namespace"), "{{ .path.basenameNormalized }}");
  });

  for (const [layout, path] of [
    ["manifests", []],
    ["folders", ["spec", "template"]],
  ] as const) {
    it(`keeps the finalizers that Argo CD adds to applications in Git: ${layout}`, () => {
      const [application] = planned("sol", "argocd", { settings: { repository: { url, layout } } }).objects;
      const [ignored] = at(application, ...path, "spec", "ignoreDifferences") as Record<string, unknown>[];
      assert.deepEqual([ignored?.group, ignored?.kind], ["argoproj.io", "Application"]);
      assert.match(String(ignored?.jqPathExpressions), /^\.metadata\.finalizers\[\]\? /);
    });
  }

  it("checks the health of applications", () => {
    const { values } = planned("sol", "argocd", { settings: { repository: { url } } });
    assert.match(
      String(at(values, "configs", "cm", "resource.customizations.health.argoproj.io_Application")),
      /status/,
    );
  });
});

describe("catalogue: openbao", () => {
  const others = { ...storage, "cert-manager": true };
  const selfSetUp = { clusters: ["sol", "luna"], domains: ["example.net"] };

  /** Parses the configuration of the servers, which is text in the chart. */
  function configuration(configured: unknown): unknown {
    return JSON.parse(
      String(at(planned("sol", "openbao", configured, others).values, "server", "ha", "raft", "config")),
    );
  }

  it("connects its servers with TLS, and creates the certificate before they start", () => {
    const { objectsBefore, awaited, after } = planned("sol", "openbao", true, others);
    assert.deepEqual(
      objectsBefore.map(({ kind }) => kind),
      ["Certificate"],
    );
    assert.equal(awaited, false);
    assert.deepEqual(after, ["cert-manager", "proxmox-csi"]);
    assert.deepEqual(at(configuration(true), "storage", 0, "raft", "retry_join", 2), {
      leader_api_addr: "https://openbao-2.openbao-internal:8200",
      leader_ca_cert_file: "/openbao/userconfig/openbao-server-tls/ca.crt",
    });
    assert.equal(at(configuration(true), "listener", 0, "tcp", "tls_disable"), undefined);
  });

  it("keeps the authority of its injector's webhook, which Argo CD would remove", () => {
    const repository = { url: "https://git.example.net/clusters.git" };
    const rule = (more: object) => {
      const { values } = planned("sol", "argocd", { settings: { repository } }, { ...others, ...more });
      const key = "resource.customizations.ignoreDifferences.admissionregistration.k8s.io_MutatingWebhookConfiguration";
      return at(values, "configs", "cm", key);
    };
    assert.equal(rule({ openbao: true }), 'jqPathExpressions: [".webhooks[]?.clientConfig.caBundle"]\n');
    assert.equal(rule({}), undefined);
  });

  it("keeps that authority with Flux, too", () => {
    const injector = (more: object) => at(planned("sol", "openbao", true, { ...others, ...more }).values, "injector");
    const annotations = { "helm.toolkit.fluxcd.io/driftDetection": "disabled" };
    assert.deepEqual(at(injector({ flux: true }), "webhook", "annotations"), annotations);
    assert.equal(at(injector({}), "webhook", "annotations"), undefined);
  });

  it("raises the images of the default chart only, and keeps the user's image", () => {
    const tags = (configured: unknown) => {
      const { values } = planned("sol", "openbao", configured, others);
      return [at(values, "server", "image", "tag"), at(values, "injector", "agentImage", "tag")];
    };
    assert.deepEqual(tags(true), ["2.6.6", "2.6.6"]);
    for (const version of ["0.29.2", "0.30.0"]) assert.deepEqual(tags({ chart: { version } }), [undefined, undefined]);
    assert.deepEqual(tags({ values: { server: { image: { tag: "2.7.0" } } } }), ["2.7.0", "2.6.6"]);
    assert.deepEqual(tags({ values: { server: { image: { repository: "own/bao" } } } }), [undefined, "2.6.6"]);
  });

  it("only requires its injector together with the conditions that exempt other pods", () => {
    const policy = (configured: unknown) =>
      at(planned("sol", "openbao", configured, others).values, "injector", "webhook", "failurePolicy");
    assert.equal(policy({ chart: { version: "0.29.2" } }), "Fail");
    assert.equal(policy({ chart: { version: "0.29.1" } }), undefined);
    for (const injector of [{ webhook: { matchConditions: [] } }, { image: { repository: "openbao/openbao-k8s" } }])
      assert.equal(policy({ values: { injector } }), undefined);
  });

  it("needs only one restart a year to use its renewed certificate", () => {
    const [certificate] = planned("sol", "openbao", true, others).objectsBefore;
    const days = Number.parseInt(String(at(certificate, "spec", "renewBefore")), 10) / 24;
    assert.ok(days > 365, `${days} days`);
  });

  it("is unsealed manually, or automatically with a key from a Secret", () => {
    const by = (configured: unknown) => planned("sol", "openbao", configured, others);
    assert.equal(at(configuration(true), "seal"), undefined);
    assert.deepEqual([by(true).secrets, at(by(true).values, "server", "updateStrategyType")], [[], "OnDelete"]);
    const own = { settings: { selfSetUp } };
    assert.deepEqual(at(configuration(own), "seal"), [
      { static: { current_key_id: "1", current_key: "env://BAO_UNSEAL_KEY" } },
    ]);
    assert.deepEqual(
      by(own).secrets.map(({ configKey }) => configKey),
      ["openbaoUnsealKey", "openbaoAdminPassword"],
    );
    assert.equal(at(by(own).values, "server", "updateStrategyType"), "RollingUpdate");
  });

  it("creates a role for each cluster, with the ID that other add-ons use by default", () => {
    const { objectsBefore } = planned("sol", "openbao", { settings: { selfSetUp } }, others);
    const map = objectsBefore.find(({ kind }) => kind === "ConfigMap");
    const { initialize } = JSON.parse(String(at(map, "data", "set-up.json")));
    type Requests = Record<string, { path: string; data: object }>;
    const requests: Requests[string][] = initialize.flatMap((stanza: Record<string, { request: Requests[] }>) =>
      Object.values(stanza).flatMap(({ request }) => request.flatMap((one) => Object.values(one))),
    );
    const paths = requests.map(({ path }) => path);
    for (const path of ["sys/mounts/pki", "pki/root/generate/internal", "auth/approle/role/cluster-luna/role-id"]) {
      assert.ok(paths.includes(path), path);
    }
    // Certificates of gateways have no common name.
    const role = requests.find(({ path }) => path === "pki/roles/cluster-luna");
    assert.equal(at(role, "data", "require_cn"), false);
    const url = "https://openbao-active.openbao.svc:8200";
    const inside = { ...others, openbao: { settings: { selfSetUp } } };
    const issuer = planned("luna", "cert-manager", { settings: { vault: { url } } }, inside).objects.at(-1);
    assert.deepEqual(at(issuer, "spec", "vault", "auth", "appRole"), {
      path: "approle",
      roleId: "cluster-luna",
      secretRef: { name: "vault-app-role", key: "secret-id" },
    });
    assert.equal(at(issuer, "spec", "vault", "path"), "pki/sign/cluster-luna");
  });

  describe("at the start of a server", () => {
    const serverWith = (more = {}) =>
      planned("sol", "openbao", { settings: { selfSetUp }, ...more }, others).values.server;
    /** @param rounds states of servers 0 and 1 until the next `sleep`: 0 has data, 1 is unreachable, 2 is empty */
    function outcome(HOSTNAME: string, rounds: string[], server = serverWith()): string {
      const bao = `bao() { case "$*" in *//openbao-0.*) at=1 ;; *//openbao-1.*) at=2 ;; esac
        case $(echo $round | cut -c$at) in 0) echo Vault is initialized; return ;; 2) echo Vault is not initialized ;; esac; return 2; }`;
      const sleep = 'sleep() { test -n "$later" || { echo waits; exit; }; set -- $later; round=$1; shift; later=$*; }';
      const env = { PATH: process.env.PATH, HOSTNAME, round: rounds[0], later: rounds.slice(1).join(" ") };
      const script = `${bao}; ${sleep}; echo ${at(server, "extraArgs")}`;
      const text = execFileSync("sh", ["-ec", script], { env, encoding: "utf8" }).trim();
      return text.replace(/^-config=\S+set-up.json$/, "initializes") || "joins";
    }

    it("only initializes if all the others have answered that they have no data", () => {
      const cases = {
        "22": "initializes",
        "02": "joins",
        "20": "joins",
        "10": "joins",
        "11": "waits",
        "21": "waits",
        "12": "waits",
        "11 21 22": "initializes",
        "21 12": "waits",
        "21 20": "joins",
      };
      for (const [rounds, expected] of Object.entries(cases))
        assert.equal(outcome("openbao-2", rounds.split(" ")), expected, rounds);
    });

    it("leaves that to the last one, which can start while the others have no data", () => {
      assert.deepEqual([outcome("openbao-0", ["22"]), outcome("openbao-1", ["22"])], ["joins", "joins"]);
      assert.match(String(at(serverWith(), "readinessProbe", "path")), /uninitcode=204/);
      for (const one of [{ settings: { selfSetUp, replicas: 1 } }, { values: { server: { ha: { replicas: 1 } } } }])
        assert.equal(outcome("openbao-0", ["11"], serverWith(one)), "initializes");
    });
  });

  it("has an external address if a host name is set", () => {
    const { values, objectsBefore } = planned("sol", "openbao", { settings: { host: "bao.example.net" } }, others);
    assert.equal(at(values, "ui", "serviceType"), "LoadBalancer");
    assert.deepEqual(at(values, "ui", "serviceIPFamilies"), ["IPv6", "IPv4"]);
    assert.ok((at(objectsBefore[0], "spec", "dnsNames") as string[]).includes("bao.example.net"));
    assert.equal(at(planned("sol", "openbao", true, others).values, "ui", "serviceType"), undefined);
  });

  const wrong: [Record<string, unknown>, RegExp][] = [
    [
      { issuer: "acme" },
      /^addons\.openbao\.settings\.issuer: cannot sign names inside the cluster, which the servers use for each other; your own authority$/,
    ],
    [{ replicas: 4 }, /^addons\.openbao\.settings\.replicas: .*odd number/],
    [
      { replicas: 7 },
      /^addons\.openbao\.settings\.replicas: exceeds the number of nodes that accept pods.*; an odd number up to 3$/,
    ],
    [{ selfSetUp: { clusters: ["A"] } }, /^addons\.openbao\.settings\.selfSetUp\.clusters\[0\]/],
  ];
  for (const [settings, sentence] of wrong) {
    it(`refuses ${JSON.stringify(settings)}`, () => {
      const acme = { email: "ops@example.net", solver: { type: "cloudflare" } };
      const addons = { ...others, "cert-manager": { settings: { acme } }, openbao: { settings } };
      assert.match(refused("sol", addons)[0] ?? "", sentence);
    });
  }
});

describe("catalogue: stores of external-secrets", () => {
  it("log in to Infisical and Vault with credentials from Secrets", () => {
    const infisical = { clientId: "id", project: "platform", environment: "prod" };
    const vault = { url: "https://vault.example.net:8200", authoritySecret: "cluster-ca" };
    const configured = { settings: { infisical, vault } };
    const { objects, secrets, after } = planned("sol", "external-secrets", configured, { "cert-manager": true });
    assert.deepEqual(
      objects.map(({ kind, metadata }) => [kind, metadata.name]),
      [
        ["ClusterSecretStore", "infisical"],
        ["ClusterSecretStore", "vault"],
      ],
    );
    assert.deepEqual(at(objects[0], "spec", "provider", "infisical", "auth", "universalAuthCredentials", "clientId"), {
      name: "infisical",
      namespace: "external-secrets",
      key: "client-id",
    });
    assert.deepEqual(at(objects[1], "spec", "provider", "vault", "caProvider"), {
      type: "Secret",
      name: "cluster-ca",
      namespace: "cert-manager",
      key: "tls.crt",
    });
    assert.deepEqual(
      secrets.map(({ configKey }) => configKey),
      ["infisicalClientSecret", "vaultSecretId"],
    );
    assert.deepEqual(after, ["cert-manager"]);
  });

  it("are not available to tenants, who could read all secrets of the platform", () => {
    const configured = { settings: { vault: { url: "https://vault.example.net:8200" } } };
    const conditions = (more: object) =>
      at(
        planned("sol", "external-secrets", configured, { "cert-manager": true, ...more }).objects[0]?.spec,
        "conditions",
      );
    const expression = { key: "capsule.clastix.io/tenant", operator: "DoesNotExist" };
    assert.deepEqual(conditions({ capsule: true }), [{ namespaceSelector: { matchExpressions: [expression] } }]);
    assert.equal(conditions({}), undefined);
  });

  const authority = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";
  const url = "https://bao.example.net:8200";

  it("trust the authority of a server in another cluster", () => {
    const configured = { settings: { vault: { url, authority } } };
    const [store] = planned("luna", "external-secrets", configured).objects;
    const bundle = Buffer.from(authority).toString("base64");
    assert.equal(at(store, "spec", "provider", "vault", "caBundle"), bundle);
    assert.equal(at(planned("luna", "cert-manager", configured).objects.at(-1), "spec", "vault", "caBundle"), bundle);
  });

  it("reject two authorities, and an invalid one", () => {
    const settings = { vault: { url, authority, authoritySecret: "cluster-ca" } };
    assert.deepEqual(refused("luna", { "cert-manager": { settings } }), [
      "addons.cert-manager.settings.vault.authority: cannot be combined with authoritySecret; remove one of them",
    ]);
    assert.match(
      refused("luna", { "cert-manager": { settings: { vault: { url, authority: "MIIB" } } } })[0] ?? "",
      /^addons\.cert-manager\.settings\.vault\.authority: .*a certificate in PEM/,
    );
  });
});

describe("catalogue: argocd-agent", () => {
  const others = {
    argocd: { settings: { repository: { url: "https://git.example.net/clusters.git" } } },
    "cert-manager": { settings: { vault: { url: "https://vault.example.net:8200" } } },
    reloader: true,
  };
  const configured = { settings: { principal: "argocd-agent.sol.example.net" } };

  it("shows the namespaces of agents to the server of the principal's Argo CD, but not to its controller", () => {
    const argocd = (more: object) => planned("sol", "argocd", others.argocd, { ...others, ...more }).values;
    const central = argocd({ "argocd-agent-principal": true });
    assert.deepEqual(at(central, "server", "extraArgs"), ["--application-namespaces=*"]);
    assert.equal(at(central, "configs", "params", "application.namespaces"), undefined);
    assert.equal(at(argocd({ "argocd-agent": configured }), "server", "extraArgs"), undefined);
  });

  it("restarts with new certificates and another principal, which it reads only then", () => {
    const key = "secret.reloader.stakater.com/reload";
    const agent = planned("luna", "argocd-agent", configured, others).values;
    assert.deepEqual(agent.deploymentAnnotations, {
      [key]: "argocd-agent-client-tls,argocd-agent-ca",
      "configmap.reloader.stakater.com/reload": "argocd-agent-params",
    });
    const principal = planned("sol", "argocd-agent-principal", true, others).values;
    assert.deepEqual(principal.podAnnotations, {
      [key]: "argocd-agent-principal-tls,argocd-agent-resource-proxy-tls,argocd-agent-ca",
    });
    assert.deepEqual(refused("luna", { ...others, reloader: false, "argocd-agent": configured }), [
      "addons.argocd-agent: needs reloader, which no enabled add-on provides; enable reloader",
    ]);
  });

  it("identifies its cluster with a certificate that is created first", () => {
    const configured = { settings: { principal: "argocd-agent.sol.example.net", mode: "autonomous" } };
    const { objectsBefore, values, after } = planned("luna", "argocd-agent", configured, others);
    assert.deepEqual(at(objectsBefore[0], "spec", "commonName"), "luna");
    assert.deepEqual(at(objectsBefore[0], "spec", "issuerRef", "name"), "vault");
    assert.deepEqual(
      [at(values, "agentMode"), at(values, "server"), at(values, "serverPort")],
      ["autonomous", "argocd-agent.sol.example.net", "443"],
    );
    assert.deepEqual(after, ["argocd"]);
  });

  it("uses the same authority as the principal", () => {
    const agent = planned("luna", "argocd-agent", configured, others);
    const principal = planned("sol", "argocd-agent-principal", true, others);
    const [service] = principal.objects;
    assert.deepEqual(at(service?.spec, "ipFamilies"), ["IPv6", "IPv4"]);
    assert.equal(
      service?.metadata.annotations?.["external-dns.alpha.kubernetes.io/hostname"],
      "argocd-agent.sol.example.net",
    );
    assert.equal(
      at(agent.values, "tlsRootCASecretName"),
      at(principal.values, "principal", "tls", "server", "rootCaSecretName"),
    );
    assert.deepEqual(
      principal.objectsBefore.map(({ metadata, spec }) => [
        metadata.name,
        at(spec, "dnsNames"),
        at(spec, "issuerRef", "name"),
      ]),
      [
        ["argocd-agent-principal-tls", ["argocd-agent.sol.example.net"], "vault"],
        ["argocd-agent-resource-proxy-tls", ["argocd-agent-resource-proxy"], "cluster-ca"],
        ["argocd-agent-shared-client", ["argocd-agent-shared-client"], "cluster-ca"],
      ],
    );
    assert.deepEqual(
      [...new Set([...agent.secrets, ...principal.secrets].map(({ configKey }) => configKey))],
      ["argocdAgentAuthority", "argocdAgentTokenKey"],
    );
  });

  it("requires Argo CD", () => {
    const { argocd: _, ...addons } = { ...others, "argocd-agent": configured };
    assert.deepEqual(refused("luna", addons), [
      "addons.argocd-agent: needs crd:argoproj.io, which no enabled add-on provides; enable argocd",
    ]);
  });
});
