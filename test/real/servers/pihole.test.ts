/**
 * Runs external-dns with the arguments and the roles of its chart, and Pi-hole's server.
 * @needs etcd kube-apiserver kubectl helm external-dns pihole-FTL dig namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { addonsWith, named, objectOf } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { install, render } from "./support/controllers.ts";
import { Pod } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

const name = "external-dns-pihole";
const password = "it's $(secret)";

describe("DNS records, with external-dns and Pi-hole", () => {
  let network: ChildProcess;
  let servers: Servers;
  let controller: Pod | undefined;

  /** Pi-hole gets empty folders at its fixed paths. With `debug`, it keeps its user, as a user namespace requires. */
  function startPihole(): void {
    const mounts = "for folder in /etc /run /var/log /dev/shm; do mount -t tmpfs none $folder; done";
    const folders = "mkdir -p /etc/pihole/hosts /var/log/pihole; echo root:x:0:0::/:/bin/sh >/etc/passwd";
    const script = `${mounts}; ${folders}; echo root:x:0: >/etc/group; exec pihole-FTL debug`;
    servers.start(["unshare", "--mount", "sh", "-ec", script], {
      FTLCONF_webserver_api_password: password,
      FTLCONF_dns_blocking_active: "false",
      FTLCONF_ntp_sync_active: "false",
    });
  }

  async function startController(settings: object): Promise<void> {
    await controller?.kill();
    const all = { url: "http://127.0.0.1", sources: ["service"], domains: ["home.example.net"], ...settings };
    const release = named(addonsWith({ [name]: { settings: all } }), name);
    const objects = await render(servers, release);
    install(servers, objects, release.namespace.name);
    const { namespace, keys } = named(release.secrets, name);
    const stringData = Object.fromEntries(Object.keys(keys).map((key) => [key, password]));
    servers.apply({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, stringData });
    const options = { name, address: "127.0.0.2", program: "external-dns" };
    controller = new Pod(servers, objectOf(objects, "Deployment", name), options);
    controller.start();
  }

  /** Applies a Service with the address that a load balancer would give it. */
  function publish(service: string, host: string, ip: string): void {
    const metadata = { name: service, annotations: { "external-dns.alpha.kubernetes.io/hostname": host } };
    servers.apply({
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { type: "LoadBalancer", ports: [{ port: 80 }] },
    });
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
    servers.kubectl(`patch service ${service} --subresource=status --type=merge -p ${status}`);
  }

  const lookUp = (host: string) => servers.run(["dig", "+short", "+tries=1", "@127.0.0.1", host]);
  const expect = (host: string, address: string) =>
    eventually(() => assert.equal(lookUp(host), address, `${host}\n${controller?.log}`));

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    startPihole();
    await servers.startKubernetes();
    await eventually(() => lookUp("pi.hole"));
    await startController({});
  });
  after(async () => {
    await servers.stop();
    network.kill();
  });

  it("creates a record, and follows its address", async () => {
    for (const address of ["10.0.0.1", "10.0.0.2"]) {
      publish("shop", "shop.home.example.net", address);
      await expect("shop.home.example.net", address);
    }
  });

  it("creates other records beside a wildcard, which Pi-hole cannot have", async () => {
    publish("all", "*.home.example.net", "10.0.0.3");
    const names = ["a", "b", "c", "d", "e", "f", "g", "h"].map((each) => `${each}.home.example.net`);
    publish("many", names.join(), "10.0.0.4");
    for (const host of names) await expect(host, "10.0.0.4");
  });

  it("only deletes a record with the policy sync", async () => {
    servers.kubectl("delete service shop");
    publish("wiki", "wiki.home.example.net", "10.0.0.5");
    await expect("wiki.home.example.net", "10.0.0.5");
    assert.equal(lookUp("shop.home.example.net"), "10.0.0.2");
    await startController({ policy: "sync" });
    await expect("shop.home.example.net", "");
    assert.equal(lookUp("wiki.home.example.net"), "10.0.0.5");
  });
});
