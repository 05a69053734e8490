/**
 * Runs three OpenBAO servers from the chart in `sol`, and cert-manager in `sol` and in `dev`.
 * @needs etcd kube-apiserver kubectl helm bao cert-manager-controller cert-manager-webhook namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { randomBytes, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { applyAll, downstream, managementObjects, named, objectOf, replaced, sol } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { startCertManager } from "./support/cert-manager.ts";
import { install, manifests, render } from "./support/controllers.ts";
import { Pod, secretData } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

describe("three OpenBAO servers, with cert-manager", () => {
  const openbao = named(sol.addons, "openbao");
  const password = "it's $(initial)";
  let network: ChildProcess;
  let home: Servers;
  let dev: Servers;
  let chart: KubernetesObject[] = [];
  let servers: Pod[] = [];
  const clients: Pod[] = [];

  const secret = (namespace: string, name: string, stringData: object) =>
    ({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, stringData }) as KubernetesObject;
  const server = (index: number) => servers[index] ?? assert.fail();
  const authority = () => String(secretData(home, "openbao", "openbao-server-tls")["ca.crt"]);
  const bao = ({ options }: Pod, line: string, token = "", input = "") =>
    home.run(
      ["bao", ...line.split(" ")],
      { BAO_ADDR: `https://${options.address}:8200`, BAO_SKIP_VERIFY: "true", BAO_TOKEN: token },
      input,
    );
  const login = (pod: Pod) =>
    bao(pod, "write -field=token auth/userpass/login/admin -", "", JSON.stringify({ password }));

  /** Returns the running servers that a Service of the chart selects. */
  function endpoints(service: string): Pod[] {
    const { selector } = objectOf(chart, "Service", service).spec as Yaml;
    const labels = Object.entries(selector).map((pair) => pair.join("="));
    const names = home.kubectl(`get pods -n openbao -o name --selector ${labels}`).split("\n");
    return servers.filter(({ options }) => names.includes(`pod/${options.name}`));
  }

  /** Does the work of CoreDNS and external-dns. */
  function publishNames(): void {
    const { annotations } = objectOf(chart, "Service", "openbao-ui").metadata as Yaml;
    const records = (service: string, names: (pod: string) => string) =>
      endpoints(service).map(({ options }) => `${options.address} ${names(options.name)}`);
    const lines = [
      "127.0.0.1 kubernetes.default.svc",
      ...records("openbao-internal", (pod) => `${pod}.openbao-internal openbao-internal`),
      ...records("openbao-active", () => "openbao-active openbao-active.openbao.svc"),
      ...records("openbao-ui", () => annotations["external-dns.alpha.kubernetes.io/hostname"]),
    ];
    for (const pod of [...servers, ...clients]) pod.write("/etc/hosts", `${lines.join("\n")}\n`);
  }

  /** Starts servers as a StatefulSet does: each after the one before has passed its readiness probe. */
  async function startInOrder(pods: readonly Pod[]): Promise<void> {
    for (const pod of pods) {
      publishNames();
      pod.start();
      await eventually(() => {
        publishNames();
        const { path } = (objectOf(chart, "StatefulSet", "openbao").spec as Yaml).template.spec.containers[0]
          .readinessProbe.httpGet;
        home.run(["curl", "--fail", "--insecure", `https://${pod.options.address}:8200${path}`]);
      });
    }
  }

  /** Waits until all servers are voters of one cluster. Returns the active server and the ID of the cluster. */
  function oneCluster(): Promise<{ active: Pod; id: string }> {
    return eventually(() => {
      publishNames();
      const [active = assert.fail("no server is active"), ...others] = endpoints("openbao-active");
      assert.equal(others.length, 0, "several servers are active");
      const [id, ...ids] = servers.map((pod) => JSON.parse(bao(pod, "status -format=json")).cluster_id);
      assert.deepEqual(ids, [id, id]);
      const { config } = JSON.parse(bao(active, "operator raft list-peers -format=json", login(active))).data;
      const voters = config.servers.filter(({ voter }: Yaml) => voter).map(({ node_id }: Yaml) => node_id);
      assert.deepEqual(voters.sort(), ["openbao-0", "openbao-1", "openbao-2"]);
      return { active, id };
    });
  }

  /** Waits for a Certificate, and checks that the authority in its Secret has signed it. */
  async function issued(cluster: Servers, { metadata, spec }: KubernetesObject): Promise<X509Certificate> {
    const data = await eventually(() => secretData(cluster, String(metadata.namespace), (spec as Yaml).secretName));
    const certificate = new X509Certificate(String(data["tls.crt"]));
    assert.ok(certificate.verify(new X509Certificate(String(data["ca.crt"])).publicKey));
    return certificate;
  }

  async function startCluster(cluster: Servers, addons: typeof sol.addons | undefined, address: string): Promise<void> {
    await cluster.startKubernetes();
    const { chart: gatewayApi = assert.fail() } = named(addons, "gateway-api");
    install(cluster, await manifests("standard-install.yaml", String(manifestsUrl(gatewayApi))), "default");
    clients.push(await startCertManager(cluster, named(addons, "cert-manager"), address));
  }

  before(async () => {
    network = await privateNetwork();
    [home, dev] = [new PrivateServers(network), new PrivateServers(network)];
    await startCluster(home, sol.addons, "127.0.2.1");
    await startCluster(dev, downstream.addons.dev, "127.0.2.2");
    chart = await render(home, openbao);
    install(home, chart, "openbao");
    home.kubectl("label namespace openbao pod-security.kubernetes.io/enforce=restricted");
    home.apply(
      ...named(sol.addons, "cert-manager").objects,
      ...openbao.objectsBefore,
      secret("openbao", "openbao-unseal", { key: randomBytes(32).toString("hex") }),
      secret("openbao", "openbao-admin", { password }),
    );
    const set = objectOf(chart, "StatefulSet", "openbao");
    assert.equal((set.spec as Yaml).podManagementPolicy, "OrderedReady");
    servers = [0, 1, 2].map(
      (n) => new Pod(home, set, { name: `openbao-${n}`, address: `127.0.1.${n + 1}`, program: "bao" }),
    );
  });
  afterEach(function () {
    if (this.currentTest?.state !== "failed") return;
    for (const pod of [...servers, ...clients].filter(({ isRunning }) => isRunning)) {
      const lines = pod.log.split("\n").filter((line) => !line.startsWith("{"));
      console.log(`${pod.options.name}:\n${lines.slice(-20).join("\n")}`);
    }
  });
  after(async () => {
    await Promise.all([home?.stop(), dev?.stop()]);
    network?.kill();
  });

  it("get their certificate from the cluster's authority", async () => {
    const certificate = await issued(home, objectOf(openbao.objectsBefore, "Certificate", "openbao-server"));
    assert.equal(certificate.issuer, "CN=sol cluster CA");
  });

  it("form one cluster at the first start, which only the last server configures", async () => {
    await startInOrder(servers);
    const { active } = await oneCluster();
    assert.deepEqual(
      servers.map(({ log }) => log.includes("beginning post-unseal configuration")),
      [false, false, true],
    );
    bao(active, "kv put secret/dev/kept value=kept", login(active));
  });

  it("sign the certificate of capsule-proxy in dev, once the job has registered that cluster", async () => {
    const { objects } = named(downstream.addons.dev, "cert-manager");
    const { auth } = (objectOf(objects, "ClusterIssuer", "vault").spec as Yaml).vault;
    const local = { [auth.kubernetes.serviceAccountRef.audiences[0]]: dev.endpoint };
    const proxy = await render(dev, named(downstream.addons.dev, "capsule-proxy"));
    const wanted = objectOf(proxy, "Certificate", "capsule-proxy-serving-cert");
    // external-secrets creates these Secrets.
    applyAll(dev, [
      ...replaced(objects, local),
      secret("cert-manager", "vault-authority", { "ca.crt": authority() }),
      wanted,
    ]);
    applyAll(home, [
      objectOf(managementObjects, "ServiceAccount", "register-downstream"),
      secret("downstream-services", "dev-access", { "ca.crt": readFileSync(dev.authority, "utf8") }),
      secret("downstream-services", "vault-admin", { value: password }),
      secret("downstream-services", "vault-authority", { value: authority() }),
    ]);
    await eventually(() => assert.match(dev.kubectl("get clusterissuer vault -o json"), /permission denied/));

    const cronJob = replaced(objectOf(managementObjects, "CronJob", "dev-vault"), local);
    const job = new Pod(home, cronJob, { name: "dev-vault", address: "127.0.2.3", program: "bao" });
    clients.push(job);
    publishNames();
    await job.complete();
    const certificate = await issued(dev, wanted);
    assert.equal(certificate.issuer, "CN=sol OpenBAO CA");
    assert.equal(certificate.subjectAltName, `DNS:${(wanted.spec as Yaml).dnsNames}`);
  });

  describe("keep their data", () => {
    let before = "";
    beforeEach(async () => {
      before = (await oneCluster()).id;
    });
    async function assertKept(): Promise<void> {
      const { active, id } = await oneCluster();
      assert.equal(id, before);
      assert.equal(bao(active, "kv get -field=value secret/dev/kept", login(active)), "kept");
    }

    it("and unseal themselves after a power failure", async () => {
      for (const pod of servers) await pod.kill();
      await startInOrder(servers);
      await assertKept();
    });

    for (const lost of [0, 2]) {
      it(`if server ${lost} loses its volume in a power failure`, async () => {
        for (const pod of servers) await pod.kill();
        server(lost).erase("/openbao/data");
        await startInOrder(servers);
        await assertKept();
      });
    }

    it("if the first server loses its volume while no server is active", async () => {
      const { active } = await oneCluster();
      const failed = [...new Set([server(0), active])];
      for (const pod of failed) await pod.kill();
      server(0).erase("/openbao/data");
      publishNames();
      for (const pod of failed) pod.start();
      await assertKept();
    });
  });
});
