/**
 * Runs OpenBAO with the add-on's configuration, and external-secrets in the management cluster and in `media`.
 * @needs etcd kube-apiserver kubectl bao external-secrets charts
 */
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesObject } from "../../../model/facts.ts";
import { freePort } from "../../support/ports.ts";
import { applyAll, downstream, managementObjects, named, objectOf, replaced, sol } from "./example.ts";
import { containerOf, eventually, Servers } from "./servers.ts";
import { define } from "./support/controllers.ts";

describe("secrets of downstream clusters, with OpenBAO and external-secrets", () => {
  const [home, media] = [new Servers(), new Servers()];
  let address = "";
  let authority = "";
  let admin = "";
  const bao = (line: string) => home.run(["bao", ...line.split(" ")], { BAO_TOKEN: admin });
  const secret = (path: string, stringData: object) => {
    const [namespace, name = ""] = path.split("/");
    return { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, stringData } as KubernetesObject;
  };
  const read = (servers: Servers, path: string) =>
    eventually((): Record<string, string> => {
      const { data } = JSON.parse(servers.kubectl(`get secret -o json -n ${path.replace("/", " ")}`));
      return Object.fromEntries(Object.keys(data).map((key) => [key, Buffer.from(data[key], "base64").toString()]));
    });

  async function startOpenbao(): Promise<void> {
    const { values, objectsBefore } = named(sol.addons, "openbao");
    const { certificate } = home.certificate("tls");
    const [port, peer] = [await freePort(), await freePort()];
    [address, authority] = [`https://127.0.0.1:${port}`, readFileSync(certificate, "utf8")];
    mkdirSync(join(home.folder, "data"));
    const { config } = (values as { server: { ha: { raft: { config: string } } } }).server.ha.raft;
    // A single server outside a pod has no peers, and no labels to update.
    const { service_registration: _, ...own } = replaced(JSON.parse(config), {
      "[::]:8200": `127.0.0.1:${port}`,
      "[::]:8201": `127.0.0.1:${peer}`,
      "/openbao/userconfig/openbao-server-tls": home.folder,
      "/openbao/data": join(home.folder, "data"),
    });
    own.storage[0].raft.retry_join = undefined;
    // In a pod, OpenBAO would read these from its service account.
    home.kubectl("create serviceaccount openbao");
    home.kubectl(
      "create clusterrolebinding openbao --clusterrole system:auth-delegator --serviceaccount default:openbao",
    );
    const ofPod = {
      kubernetes_host: home.endpoint,
      kubernetes_ca_cert: readFileSync(home.authority, "utf8"),
      token_reviewer_jwt: home.kubectl("create token openbao"),
      disable_local_ca_jwt: true,
    };
    const data = objectOf(objectsBefore, "ConfigMap", "openbao-set-up").data as Record<string, string>;
    const setUp = JSON.parse(String(data["set-up.json"]), (_, value) => (value?.kubernetes_host ? ofPod : value));
    const files = [home.file("server.json", JSON.stringify(own)), home.file("set-up.json", JSON.stringify(setUp))];
    home.start(["bao", "server", ...files.map((file) => `-config=${file}`)], {
      ...{ BAO_API_ADDR: address, BAO_CLUSTER_ADDR: `https://127.0.0.1:${peer}` },
      ...{ BAO_UNSEAL_KEY: randomBytes(32).toString("hex"), BAO_ADMIN_PASSWORD: "initial" },
    });
    Object.assign(home.env, { BAO_ADDR: address, BAO_CACERT: certificate });
    admin = await eventually(() => bao("write -field=token auth/userpass/login/admin password=initial"));
  }

  async function startController(servers: Servers): Promise<void> {
    await servers.startKubernetes();
    const { version } = named(sol.addons, "external-secrets");
    const repository = "https://raw.githubusercontent.com/external-secrets/external-secrets";
    await define(servers, `${repository}/v${version}/deploy/crds/bundle.yaml`);
    servers.start(["external-secrets", "--metrics-addr=127.0.0.1:0", "--live-addr=127.0.0.1:0"]);
  }

  before(async () => {
    await Promise.all([startController(home), startController(media)]);
    await startOpenbao();
    const ours = managementObjects.filter(
      ({ apiVersion, kind, metadata }) =>
        /external-secrets\.io\/|^(ServiceAccount|Role|RoleBinding) /.test(`${kind} ${apiVersion}`) &&
        !/\bdev\b/.test(`${metadata.namespace} ${metadata.name}`),
    );
    const rootCertificate = { "ca.crt": readFileSync(home.authority, "utf8") };
    const kubeconfig = media.kubectl("config view --flatten");
    const inside = ["cert-manager", "external-secrets", "monitoring", "openbao-injector", "csi-proxmox", "plex"];
    media.apply(...inside.map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })));
    applyAll(home, [
      ...["argocd", "downstream-services"].map((namespace) => ({
        ...{ apiVersion: "v1", kind: "ConfigMap" },
        ...{ metadata: { name: "kube-root-ca.crt", namespace }, data: rootCertificate },
      })),
      secret("media/media-kubeconfig", { value: kubeconfig }),
      secret("openbao/openbao-server-tls", { "ca.crt": authority }),
      secret("openbao/openbao-admin", { password: "initial" }),
      secret("external-dns/external-dns-powerdns", { "api-key": "key of PowerDNS" }),
      secret("downstream-services/downstream-proxmox-csi-token", { value: "token-of-proxmox" }),
      ...replaced(ours, { '"server":{"caProvider"': `"server":{"url":"${home.endpoint}","caProvider"` }),
    ]);
  });
  after(() => Promise.all([home.stop(), media.stop()]));

  it("OpenBAO unseals and configures itself at its first start", () => {
    assert.match(bao("read -field=certificate pki/cert/ca"), /BEGIN CERTIFICATE/);
    const methods = Object.keys(JSON.parse(bao("auth list -format=json")));
    assert.deepEqual(methods, ["approle/", "kubernetes/", "token/", "userpass/"]);
  });

  it("copies what the jobs and Argo CD need in the management cluster", async () => {
    assert.deepEqual(await read(home, "downstream-services/vault-admin"), { value: "initial" });
    assert.deepEqual(await read(home, "downstream-services/powerdns-key"), { value: "key of PowerDNS" });
    const access = await read(home, "downstream-services/media-access");
    assert.equal(access["ca.crt"], readFileSync(media.authority, "utf8"));
    const { name, server, config = "" } = await read(home, "argocd/cluster-media");
    const { caData } = JSON.parse(config).tlsClientConfig;
    assert.deepEqual([name, server, atob(caData)], ["media", media.endpoint, access["ca.crt"]]);
  });

  it("pushes the secrets of add-ons, and generated passwords that match their servers", async () => {
    for (const namespace of ["cert-manager", "external-secrets", "openbao-injector"]) {
      assert.deepEqual(await read(media, `${namespace}/vault-authority`), { "ca.crt": authority });
    }
    const csi = await read(media, "csi-proxmox/proxmox-csi-plugin");
    assert.equal(JSON.parse(String(csi["config.yaml"])).clusters[0].token_secret, "token-of-proxmox");
    // Each key is written separately.
    home.kubectl("wait pushsecrets --all --for condition=Ready --timeout 110s -n downstream-services");
    const { username, password = "" } = await read(media, "monitoring/metrics-receiver");
    assert.match(password, /^\w{32}$/);
    assert.deepEqual(await read(home, "downstream-services/downstream-metrics"), {
      ".htpasswd": `${username}:{SHA}${createHash("sha1").update(password).digest("base64")}\n`,
    });
    const { AWS_SECRET_ACCESS_KEY: key } = await read(media, "plex/s3");
    assert.deepEqual(await read(home, "seaweedfs/media-bucket"), { key });
  });

  it("gives media the keys below its name after the job has registered it", async () => {
    const { command, env } = containerOf(objectOf(managementObjects, "CronJob", "media-vault"));
    home.run(command, {
      ...env,
      ...home.env,
      ...{ VAULT_ADDR: address, VAULT_CACERT: home.env.BAO_CACERT, ENDPOINT: media.endpoint },
      CLUSTER_CA_FILE: media.authority,
      CREDENTIAL_FILE: home.file("credential", "initial"),
      TOKEN_FILE: home.file("token", home.kubectl("create token register-downstream -n downstream-services")),
    });
    const { objects } = named(downstream.addons.media, "external-secrets");
    media.apply(...replaced(objects, { "https://bao.k8s.example.net:8200": address }));
    for (const cluster of ["media", "dev"]) {
      bao(`kv put secret/${cluster}/plex claim=of-${cluster}`);
      const spec = {
        secretStoreRef: { kind: "ClusterSecretStore", name: "vault" },
        dataFrom: [{ extract: { key: `${cluster}/plex` } }],
      };
      const metadata = { name: cluster, namespace: "plex" };
      media.apply({ apiVersion: "external-secrets.io/v1", kind: "ExternalSecret", metadata, spec });
    }
    assert.deepEqual(await read(media, "plex/media"), { claim: "of-media" });
    const events = "get events -n plex --field-selector involvedObject.name=dev -o json";
    await eventually(() => assert.match(media.kubectl(events), /permission denied/));
  });
});
