/**
 * Gets a certificate from Pebble, the test server of Let's Encrypt, with the issuer `acme` and HTTP-01.
 * Stand-in: the test checks the solver's route, and runs the solver's pod at the gateway's address.
 * @needs etcd kube-apiserver kubectl helm pebble pebble-challtestsrv cert-manager-controller cert-manager-webhook
 * @needs cert-manager-acmesolver namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { acmeIssuer } from "../../../catalogue/acme.ts";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import { named, sol } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { startCertManager } from "./support/cert-manager.ts";
import { install, manifests } from "./support/controllers.ts";
import { type Pod, secretData } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

const host = "shop.example.net";
const gateway = { name: "public", namespace: "envoy-gateway-system" };

describe("a certificate by ACME", () => {
  let network: ChildProcess;
  let servers: Servers;
  let controller: Pod;
  const first = (type: string) =>
    eventually(() => JSON.parse(servers.kubectl(`get ${type} -o json`)).items[0] ?? assert.fail(controller.log));

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    const { certificate, key } = servers.certificate("pebble");
    const addresses = { listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:15000", httpPort: 80 };
    const file = servers.file(
      "pebble.json",
      JSON.stringify({ pebble: { ...addresses, certificate, privateKey: key } }),
    );
    // It resolves each name to loopback.
    servers.start(["pebble-challtestsrv", "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=", "-doh="]);
    servers.start(["pebble", "-config", file, "-dnsserver=127.0.0.1:8053"], { PEBBLE_VA_NOSLEEP: "1" });
    await servers.startKubernetes();
    const { chart: gatewayApi = assert.fail() } = named(sol.addons, "gateway-api");
    install(servers, await manifests("standard-install.yaml", String(manifestsUrl(gatewayApi))), "default");
    servers.kubectl("create serviceaccount default");

    controller = await startCertManager(servers, named(sol.addons, "cert-manager"), "127.0.0.2");
    controller.write("/etc/ssl/certs/ca-certificates.crt", readFileSync(certificate, "utf8"));
    controller.write("/etc/hosts", `127.0.0.1 ${host}\n`);
    const solver = { type: "gateway", gateway: gateway.name, namespace: gateway.namespace } as const;
    servers.apply(acmeIssuer({ email: "admin@example.net", server: "https://127.0.0.1:14000/dir", solver }));
  });
  after(async () => {
    await servers.stop();
    network.kill();
  });

  it("is issued after a challenge on the gateway", async () => {
    const spec = { secretName: "shop", dnsNames: [host], issuerRef: { kind: "ClusterIssuer", name: "acme" } };
    servers.apply({ apiVersion: "cert-manager.io/v1", kind: "Certificate", metadata: { name: "shop" }, spec });
    const { hostnames, parentRefs } = (await first("httproutes")).spec;
    assert.deepEqual(hostnames, [host]);
    assert.deepEqual(parentRefs, [{ group: "gateway.networking.k8s.io", kind: "Gateway", ...gateway }]);
    const [{ args }] = (await first("pods")).spec.containers;
    servers.start(["cert-manager-acmesolver", ...args, "--listen-port=80"]);

    const data = await eventually(() => secretData(servers, "default", "shop"));
    const certificate = new X509Certificate(String(data["tls.crt"]));
    assert.equal(certificate.checkHost(host), host);
    const issuer = servers.run(["curl", "--fail", "--insecure", "https://127.0.0.1:15000/intermediates/0"]);
    assert.ok(certificate.verify(new X509Certificate(issuer).publicKey));
  });
});
