/**
 * Runs real Capsule and capsule-proxy with the values of the cluster dev in examples/platform. The test does the work of
 * cert-manager, and static tokens replace the login.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm capsule capsule-proxy namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { downstream, named, objectOf } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { Pod } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";
import { get, prepareAddon, startControllerManager } from "./support/tenants.ts";

const namespace = "capsule-system";
const groups = { alice: "oidc:tenants", bob: "oidc:tenants", carol: "oidc:others" };
type User = keyof typeof groups;

describe("Capsule and capsule-proxy", () => {
  const secret = randomUUID();
  let network: ChildProcess;
  let servers: Servers;
  let authority: string;
  let objects: KubernetesObject[];

  /** Runs kubectl against the proxy, with the host name of its route. */
  function as(user: User, line: string): string {
    const server = ["--server=https://127.0.0.1:9001", "--tls-server-name=kube.dev.k8s.example.net"];
    const login = [`--certificate-authority=${authority}`, `--token=${user}-${secret}`];
    return servers.run(["kubectl", ...server, ...login, ...line.split(" ")], { KUBECONFIG: undefined });
  }

  /** Creates the Secret of a chart's Certificate. Returns the path of the certificate. */
  function issue(name: string): string {
    const { dnsNames, secretName } = objectOf(objects, "Certificate", name).spec as Yaml;
    const file = join(servers.folder, name);
    servers.run([
      ...["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", `${file}.key`, "-out", file],
      ...["-subj", `/CN=${name}`, "-addext", `subjectAltName=DNS:${dnsNames.join(",DNS:")}`],
    ]);
    const keys = `tls.crt=${file},ca.crt=${file},tls.key=${file}.key`;
    servers.kubectl(`create secret generic ${secretName} -n ${namespace} --from-file=${keys}`);
    return file;
  }

  function start(name: string, program: string, args: string[] = []): void {
    new Pod(servers, objectOf(objects, "Deployment", name), { name, program, address: "127.0.0.1", args }).start();
  }

  async function startCapsule(): Promise<void> {
    const value = readFileSync(issue("capsule-webhook-cert"), "base64");
    const spec = { type: "ExternalName", externalName: "localhost" };
    servers.apply({ ...objectOf(objects, "Service", "capsule-webhook-service"), spec });
    servers.apply(objectOf(objects, "CapsuleConfiguration", "default"));
    start("capsule-controller-manager", "capsule");
    // Capsule registers its webhooks, and cainjector would add their authority.
    for (const type of ["mutating", "validating"]) {
      const name = `${type}webhookconfiguration capsule-dynamic-webhook`;
      const webhooks: Yaml[] = await eventually(() => get(servers, name).webhooks);
      const patch = webhooks.map((_, at) => ({ op: "add", path: `/webhooks/${at}/clientConfig/caBundle`, value }));
      servers.kubectl(`patch ${name} --type json -p ${JSON.stringify(patch)}`);
    }
  }

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    const users = Object.entries(groups).map(
      ([user, group]) => `${user}-${secret},${user}@example.net,${user},${group}`,
    );
    await servers.startKubernetes([], users);
    startControllerManager(servers);
    objects = [
      ...(await prepareAddon(servers, named(downstream.addons.dev, "capsule"))),
      ...(await prepareAddon(servers, named(downstream.addons.dev, "capsule-proxy"))),
    ];
    await startCapsule();
    servers.apply(...named(downstream.addons.dev, "capsule").objectsBefore);
    authority = issue("capsule-proxy-serving-cert");
    start("capsule-proxy", "capsule-proxy", ["--metrics-addr=:8090"]);
    const tenants = Object.entries({ oil: "alice", gas: "bob" }).map(([name, owner]) => ({
      apiVersion: "capsule.clastix.io/v1beta2",
      kind: "Tenant",
      metadata: { name },
      spec: { owners: [{ kind: "User", name: `${owner}@example.net` }] },
    }));
    await eventually(() => servers.apply(...tenants));
  });
  after(async () => {
    await servers.stop();
    network.kill();
  });

  it("admits the pods of the charts' jobs", () => {
    const jobs = objects.filter(({ kind }) => kind === "Job");
    assert.notEqual(jobs.length, 0);
    for (const { metadata, spec } of jobs) {
      servers.apply({ apiVersion: "v1", kind: "Pod", metadata, spec: (spec as Yaml).template.spec });
    }
  });

  it("lets owners create namespaces that start with the name of their tenant", async () => {
    await eventually(() => as("alice", "create namespace oil-web"));
    await eventually(() => as("bob", "create namespace gas-web"));
    assert.throws(() => as("alice", "create namespace web"), /denied the request/);
    assert.throws(() => as("alice", "create namespace gas-shop"), /denied the request/);
    assert.throws(() => as("carol", "create namespace oil-shop"), /Forbidden/);
  });

  it("lists only the namespaces and objects of a tenant", async () => {
    await eventually(() => as("alice", "create secret generic oil -n oil-web"));
    await eventually(() => as("bob", "create secret generic gas -n gas-web"));
    await eventually(() => assert.equal(as("alice", "get namespaces -o name"), "namespace/oil-web"));
    await eventually(() => assert.equal(as("bob", "get namespaces -o name"), "namespace/gas-web"));
    await eventually(() => assert.equal(as("alice", "get secrets -A -o name"), "secret/oil"));
    assert.throws(() => as("carol", "get namespaces"), /Forbidden/);
  });

  it("refuses access to other namespaces", () => {
    for (const other of ["gas-web", namespace]) {
      assert.throws(() => as("alice", `get secrets -n ${other}`), /Forbidden/);
      assert.throws(() => as("alice", `create configmap settings -n ${other}`), /forbidden/);
      assert.throws(() => as("alice", `label namespace ${other} team=oil`), /Forbidden|NotFound|denied the request/);
      assert.throws(() => as("alice", `delete namespace ${other}`), /Forbidden/);
    }
  });

  it("keeps the label by which the stores of external-secrets exclude tenants", () => {
    const label = "capsule.clastix.io/tenant";
    assert.ok(JSON.stringify(named(downstream.addons.dev, "external-secrets").objects).includes(`"${label}"`));
    as("alice", `label namespace oil-web ${label}-`);
    assert.equal(get(servers, "namespace oil-web").metadata.labels[label], "oil");
  });

  it("lets owners choose any Pod Security level but privileged", () => {
    const choose = (level: string) =>
      as("alice", `label namespace oil-web pod-security.kubernetes.io/enforce=${level} --dry-run=server`);
    choose("restricted");
    assert.throws(() => choose("privileged"), /the tenant oil cannot allow privileged pods/);
  });

  it("does not restrict the namespaces of the platform", () => {
    servers.kubectl("create namespace monitoring");
    servers.kubectl("delete namespace monitoring");
  });
});
