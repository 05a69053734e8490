/**
 * Follows docs/traffic.md: Istio in ambient mode next to Cilium, with mTLS between pods on two nodes.
 *
 * It needs what support/platform.ts lists.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Application } from "./support/application.ts";
import { deployAddons, deployAddonsForSuite, platformCluster, withDataCenter } from "./support/platform.ts";
import { urlOf } from "./support/web.ts";

const cluster = await platformCluster();
const server = new Application(cluster, "mesh-server");
const client = new Application(cluster, "mesh-client");

const page = /^mesh-server$/;
/** ztunnel accepts a connection before it applies policies. */
const rejected = /reset by peer|error getting response/;

async function serverUrls(): Promise<string[]> {
  return [urlOf("mesh-server.mesh-server"), ...(await server.podAddresses()).map((address) => urlOf(address, 8080))];
}

async function restart(application: Application): Promise<void> {
  await application.kubectl("rollout", "restart", "deployment");
  await application.waitUntilReady();
}

async function addToMesh(application: Application): Promise<void> {
  await cluster.kubectl("label", "namespace", application.name, "istio.io/dataplane-mode=ambient");
  // Istio finds a running pod by its cgroup, which kubelets in containers do not always create.
  await restart(application);
}

function createPolicy(kind: string, name: string, spec: object): Promise<void> {
  return cluster.create([
    { apiVersion: "security.istio.io/v1", kind, metadata: { name, namespace: server.name }, spec },
  ]);
}

function allowAccount(name: string): Promise<void> {
  const principals = [`cluster.local/ns/${client.name}/sa/${name}`];
  return createPolicy("AuthorizationPolicy", name, { rules: [{ from: [{ source: { principals } }] }] });
}

/** Captures packets on the link of the server's node while the client sends requests. Returns the URLs that are readable in them. */
async function readableUrls(): Promise<string[]> {
  const urls = await serverUrls();
  const addresses = await cluster.talosctl("lunacp01", "get", "addresses");
  const link = addresses.match(`(\\w+)/${cluster.addressOf("lunacp01")}/`)?.[1];
  const file = join(cluster.site.folder, "mesh.pcap");
  let isCapturing = true;
  async function capture(): Promise<void> {
    try {
      await cluster.talosctl("lunacp01", "pcap", `--interface=${link}`, "--duration=15s", `--output=${file}`);
    } finally {
      isCapturing = false;
    }
  }
  async function send(): Promise<void> {
    const marked = urls.map((url, index) => `${url}?marker=${index}`);
    while (isCapturing) await client.expect(marked, page);
  }
  await Promise.all([capture(), send()]);
  const packets = readFileSync(file);
  return urls.filter((_, index) => packets.includes(`GET /?marker=${index}`));
}

describe("Istio in ambient mode on real Talos", () => {
  before(() => cluster.edit((config) => Object.assign(config.labels, { istio: "ambient" })));
  deployAddonsForSuite(cluster, { "network-policies": undefined });

  it("accepts plain text from a client outside the mesh by default", async () => {
    await server.create("lunacp01");
    await client.create("lunawk01");
    await addToMesh(server);
    await client.expect(await serverUrls(), page);
    assert.deepEqual(await readableUrls(), await serverUrls());
  });

  it("rejects that client once the server requires mTLS", async () => {
    await createPolicy("PeerAuthentication", "strict", { mtls: { mode: "STRICT" } });
    await client.expect(await serverUrls(), rejected);
  });

  it("encrypts the requests of a client in the mesh, through the Service and in both families", async () => {
    await addToMesh(client);
    await client.expect(await serverUrls(), page);
    assert.deepEqual(await readableUrls(), []);
  });

  it("identifies the client by the service account in its certificate", async () => {
    await allowAccount("other");
    await client.expect(await serverUrls(), rejected);
    await allowAccount("default");
    await client.expect(await serverUrls(), page);
  });

  it("starts and probes a new pod with network-policies, and connects it once port 15008 is allowed", async () => {
    await deployAddons(cluster, { "network-policies": true });
    await restart(server);
    await client.expect(await serverUrls(), /^timeout$/);
    const rules = [{ ports: [{ port: 15008 }] }];
    await cluster.create(
      [server, client].map(({ name }) => ({
        apiVersion: "networking.k8s.io/v1",
        kind: "NetworkPolicy",
        metadata: { name: "mesh", namespace: name },
        spec: { podSelector: {}, ingress: rules, egress: rules },
      })),
    );
    await client.expect(await serverUrls(), page);
  });

  it("has no changes after the controllers have run", async () => {
    const { changes } = await withDataCenter(cluster, () => cluster.succeed("preview luna --only --refresh"));
    assert.deepEqual(changes, []);
  });

  it("starts and connects new pods after Istio is removed", async () => {
    await server.kubectl("delete", "peerauthentications,authorizationpolicies", "--all");
    for (const end of [server, client]) {
      await end.kubectl("delete", "networkpolicy/mesh");
      await cluster.kubectl("label", "namespace", end.name, "istio.io/dataplane-mode-");
    }
    cluster.edit((config) => Object.assign(config.labels, { istio: undefined }));
    await deployAddons(cluster, { "network-policies": undefined });
    await restart(server);
    await client.expect(await serverUrls(), page);
  });
});
