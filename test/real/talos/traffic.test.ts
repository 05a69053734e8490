/**
 * Follows docs/traffic.md: a machine outside the cluster reaches an application by its name, with TLS, in both families.
 *
 * It is skipped unless the user is root.
 * @needs root cgroup-v2 namespaces curl
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Servers } from "../servers/servers.ts";
import { Machine } from "../servers/support/machine.ts";
import { Application } from "./support/application.ts";
import { deployAddons, deployAddonsForSuite, platformCluster, withDataCenter } from "./support/platform.ts";
import { exampleWith } from "./support/traffic-page.ts";
import { within } from "./support/wait.ts";
import { urlOf } from "./support/web.ts";

const cluster = await platformCluster();
const [settings] = exampleWith<{ domain: string; addons: object }>("powerdns:");
const store = new Application(cluster, "store");
const billing = new Application(cluster, "billing");

const host = "store.luna.example.net";
const clientAddresses = ["10.102.0.252/24", "fd00:102::fffc/64"];
const clientUrls = clientAddresses.map((address) => urlOf(address.replace(/\/.*/, "")));

async function storeUrls(): Promise<string[]> {
  return [urlOf("store.store"), ...(await store.podAddresses()).map((address) => urlOf(address, 8080))];
}

const canRun = process.getuid?.() === 0;

(canRun ? describe : describe.skip)("a request from outside, on real Talos", () => {
  let servers: Servers;
  let client: Machine;

  function curl(...args: string[]): string {
    return client.run(["curl", "--fail", "--silent", "--show-error", "--max-time", "5", ...args]);
  }

  async function expectPage(page: string): Promise<void> {
    const authorities = join(servers.folder, "ca.crt");
    const bundle = await store.kubectl(
      "get",
      "configmap/cluster-trust",
      "-o",
      "jsonpath={.data.ca-certificates\\.crt}",
    );
    writeFileSync(authorities, bundle);
    for (const family of ["--ipv4", "--ipv6"]) {
      await within(180, async () => assert.equal(curl(family, "--cacert", authorities, `https://${host}`), page));
    }
  }

  before(() => cluster.edit((config) => Object.assign(config, { domain: settings?.domain })));
  deployAddonsForSuite(
    cluster,
    {
      ...settings?.addons,
      openebs: { settings: { defaultClass: true } },
      reloader: true,
      "network-policies": undefined,
    },
    {},
  );

  before("connects the client", async () => {
    servers = new Servers();
    client = new Machine(servers, "client");
    await client.boot();
    const { mtu, loadBalancerRanges } = cluster.facts.addresses;
    const [{ dev: bridge }] = JSON.parse(servers.run(["ip", "-json", "route", "get", cluster.addressOf("lunacp01")]));
    client.plug({ name: "eth0", addresses: clientAddresses, macAddress: "02:00:00:00:00:fc" }, bridge, mtu);
    for (const range of loadBalancerRanges) client.ip(`route add ${range} dev eth0`);
    const resolver = join(servers.folder, "resolv.conf");
    writeFileSync(resolver, "nameserver 10.102.27.53\n");
    client.run(["mount", "--bind", resolver, "/etc/resolv.conf"]);
    client.start("web", [process.execPath, "-e", 'http.createServer((_, reply) => reply.end("client")).listen(80)']);
  });

  after(async () => {
    await client?.stop();
    await servers?.stop();
  });

  it("resolves the name of a route, verifies the gateway's certificate, and gets the application's page", async () => {
    await store.create("lunacp01");
    await cluster.create(exampleWith("kind: HTTPRoute"), "apply");
    await expectPage("store");
    assert.throws(() => curl(`https://${host}`), /SSL certificate problem/);
  });

  it("redirects HTTP to HTTPS", () => {
    assert.equal(curl("--write-out", "%{http_code} %{redirect_url}", `http://${host}/a`), `301 https://${host}/a`);
  });

  it("blocks traffic between pods and to the outside with network-policies", async () => {
    await billing.create("lunawk01");
    await billing.expect(await storeUrls(), /^store$/);
    await billing.expect(clientUrls, /^client$/);
    await deployAddons(cluster, { "network-policies": true });
    await billing.expect([...(await storeUrls()), ...clientUrls], /^timeout$/);
  });

  it("still allows DNS and the Kubernetes API", async () => {
    // The API server rejects a request without TLS.
    await billing.expect([urlOf("kubernetes.default", 443)], /400 Bad Request/);
  });

  it("restarts the application when its ConfigMap changes; probes and the gateway reach the new pod", async () => {
    await store.kubectl("annotate", "deployment/store", "reloader.stakater.com/auto=true");
    await store.kubectl("patch", "configmap/store", "--patch", JSON.stringify({ data: { PAGE: "sale" } }));
    await expectPage("sale");
    await store.waitUntilReady();
  });

  it("connects two pods once both ends have a policy", async () => {
    for (const end of [store, billing]) {
      await cluster.create(exampleWith("kind: NetworkPolicy"), "apply");
      await billing.expect(await storeUrls(), /^sale$/);
      await end.kubectl("delete", "networkpolicies", "--all");
      await billing.expect(await storeUrls(), /^timeout$/);
    }
  });

  it("blocks requests that another node forwards for a load balancer, unless all nodes are allowed", async () => {
    const addresses = ["10.102.27.80", "fd00:102:1b::80"];
    const metadata = { annotations: { "lbipam.cilium.io/ips": addresses.join() } };
    const spec = { type: "LoadBalancer", ipFamilyPolicy: "RequireDualStack" };
    await store.kubectl("patch", "service/store", "--patch", JSON.stringify({ metadata, spec }));
    // The worker announces the addresses, and the pod runs on the control plane.
    await deployAddons(cluster, { "network-policies": { settings: { allowAllNodes: true } } });
    for (const address of addresses) await within(120, async () => assert.equal(curl(urlOf(address)), "sale"));
    await deployAddons(cluster, { "network-policies": { settings: { allowAllNodes: false } } });
    for (const address of addresses)
      await within(120, async () => assert.throws(() => curl(urlOf(address)), /timed out/));
    await expectPage("sale");
  });

  it("deletes the name with its route", async () => {
    await store.kubectl("delete", "httproute/store");
    await within(180, async () => assert.throws(() => curl(`http://${host}`), /Could not resolve host/));
    assert.match(client.run(["getent", "ahostsv4", "ns1.luna.example.net"]), /^10\.102\.27\.53 /);
  });

  it("has no changes after the controllers have run", async () => {
    const { changes } = await withDataCenter(cluster, () => cluster.succeed("preview luna --only --refresh"));
    assert.deepEqual(changes, []);
  });
});
