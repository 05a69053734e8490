/**
 * Checks that the add-ons of `luna` do their jobs, with their official charts and images. They include those of `terra` and
 * of `orrery init`. Charts in `ORRERY_TEST_SOURCES` need `helm`.
 * @needs kubernetes-provider openssl
 * @nightly
 */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../src/util/run-tool.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { deployForSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await nightlyCluster("default-addons");
const namespace = "default-addons";
const signerName = "kubernetes.io/kubelet-serving";

const kubectl = (line: string): Promise<string> => cluster.kubectl(`--namespace=${namespace}`, ...line.split(" "));

function apply(apiVersion: string, kind: string, name: string, fields: object): Promise<void> {
  return cluster.create([{ apiVersion, kind, metadata: { name, namespace }, ...fields }], "apply");
}

async function secretValue(name: string, key: string, from = namespace): Promise<string> {
  return atob((await cluster.get(`secret ${name} --namespace=${from}`)).data[key]);
}

/** Requests a serving certificate as the kubelet of the worker, and returns the decision. */
async function decisionFor(address: string): Promise<string> {
  const user = "system:node:lunawk01";
  const key = ["-newkey", "rsa:2048", "-nodes", "-keyout", join(cluster.site.folder, "request.key")];
  const names = ["-subj", `/O=system:nodes/CN=${user}`, "-addext", `subjectAltName=DNS:lunawk01,IP:${address}`];
  const { stdout } = await run("openssl", ["req", "-new", ...key, ...names]);
  const request = {
    ...{ apiVersion: "certificates.k8s.io/v1", kind: "CertificateSigningRequest", metadata: { generateName: "test-" } },
    spec: { signerName, request: btoa(stdout), usages: ["digital signature", "key encipherment", "server auth"] },
  };
  const file = join(cluster.site.folder, "request.json");
  writeFileSync(file, JSON.stringify(request));
  const name = await cluster.kubectl("create", "-f", file, `--as=${user}`, "--as-group=system:nodes", "-o", "name");
  await kubectl(`wait ${name.trim()} --for=jsonpath={.status.conditions}`);
  return (await cluster.get(name.trim())).status.conditions[0].type;
}

describe("the add-ons of a default site on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    await vendorLocalCharts(cluster);
    await cluster.succeed("up luna");
  });

  before(async () => {
    await kubectl(`delete namespace ${namespace} --ignore-not-found`);
    await kubectl(`create namespace ${namespace}`);
  });

  it("gives each kubelet a certificate of the cluster's authority for all its addresses", async () => {
    const { data } = await cluster.get("configmap kube-root-ca.crt");
    const authority = new X509Certificate(data["ca.crt"]);
    for (const { name, addresses } of cluster.facts.nodes) {
      await within(120, async () => {
        const file = await cluster.talosctl(name, "read", "/var/lib/kubelet/pki/kubelet-server-current.pem");
        const certificate = new X509Certificate(file);
        assert.ok(certificate.verify(authority.publicKey));
        for (const address of addresses) assert.ok(certificate.checkIP(address), address);
      });
    }
  });

  it("denies a kubelet's certificate for an address outside the cluster", async () => {
    assert.equal(await decisionFor(cluster.addressOf("lunawk01")), "Approved");
    assert.equal(await decisionFor("192.0.2.1"), "Denied");
  });

  it("answers kubectl top for nodes and pods", async () => {
    await within(180, async () => {
      const nodes = await kubectl("top nodes");
      for (const { name } of cluster.facts.nodes) assert.match(nodes, new RegExp(`^${name} +[1-9]\\d*m `, "m"));
      assert.match(await kubectl("top pods --all-namespaces"), /kube-apiserver-lunacp01 +[1-9]\d*m /);
    });
  });

  it("issues a certificate from cluster-ca", async () => {
    const issuerRef = { kind: "ClusterIssuer", name: "cluster-ca" };
    const spec = { secretName: "shop", dnsNames: ["shop.example.net"], issuerRef };
    await apply("cert-manager.io/v1", "Certificate", "shop", { spec });
    const certificate = new X509Certificate(await secretValue("shop", "tls.crt"));
    const authority = new X509Certificate(await secretValue("cluster-ca", "tls.crt", "cert-manager"));
    assert.ok(certificate.checkHost("shop.example.net"));
    assert.ok(certificate.verify(authority.publicKey));
  });

  it("delivers a Secret and its change from a store that it finds with CoreDNS", async () => {
    await kubectl("create role reader --verb=get,list,watch --resource=secrets");
    await kubectl(`create rolebinding reader --role=reader --serviceaccount=${namespace}:default`);
    const caProvider = { type: "ConfigMap", name: "kube-root-ca.crt", key: "ca.crt" };
    const server = { url: "https://kubernetes.default.svc", caProvider };
    const kubernetes = { remoteNamespace: namespace, server, auth: { serviceAccount: { name: "default" } } };
    await apply("external-secrets.io/v1", "SecretStore", "store", { spec: { provider: { kubernetes } } });
    const spec = {
      refreshInterval: "5s",
      secretStoreRef: { name: "store" },
      dataFrom: [{ extract: { key: "source" } }],
    };
    await apply("external-secrets.io/v1", "ExternalSecret", "copy", { spec });
    for (const password of ["first", "second"]) {
      await apply("v1", "Secret", "source", { stringData: { password } });
      await within(120, async () => assert.equal(await secretValue("copy", "password"), password));
    }
    await kubectl("delete externalsecret copy");
  });

  it("connects Hubble Relay to the agents", async () => {
    await cluster.kubectl("wait", "pods", "-n", "kube-system", "-l", "k8s-app=hubble-relay", "--for=condition=Ready");
  });
});
