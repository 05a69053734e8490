/**
 * Replaces Talos in the VMs of Cluster API. Like Talos, a guest only knows what is in its cloud-init image. A control
 * plane serves Talos' API on its address, which must be on loopback. After the bootstrap, a real API server has the
 * cluster's certificate authority and address, and a ready Node for each guest.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream";
import { parse, parseAllDocuments } from "yaml";
import type { Open } from "../../proxmox/support/client.ts";
import { Servers } from "../servers.ts";
import { Etcd, serveTalos } from "./talos-api.ts";

export interface Guest {
  hostname: string;
  address: string;
  /** The machine configuration as text, and its main document. */
  userData: string;
  config: Open;
  metadata: Open;
  /** Configuration of its network interface. */
  link: Open;
  isNode?: boolean;
  stop?: () => void;
}

interface Cluster {
  etcd: Etcd;
  servers?: Servers;
}

/** Conditions of a healthy node. A machine is only ready if its node reports all of them. */
const conditions = [
  { type: "Ready", status: "True" },
  ...["MemoryPressure", "DiskPressure", "PIDPressure"].map((type) => ({ type, status: "False" })),
];

/** Reads a cloud-init image. */
export function guestOf(image: Buffer): Guest {
  assert.equal(image.toString("latin1", 32_808, 32_814), "cidata");
  const read = (name: string) => execFileSync("bsdtar", ["-xOf", "-", name], { input: image, encoding: "utf8" });
  const userData = read("user-data");
  const documents: Open[] = parseAllDocuments(userData).map((document) => document.toJS());
  const { hostname } = documents.find(({ kind }) => kind === "HostnameConfig");
  const link = parse(read("network-config")).network.ethernets.eth0;
  const [address] = link.addresses[0].split("/");
  const [config] = documents;
  return { hostname, address, userData, config, link, metadata: parse(read("meta-data")) };
}

export class Guests {
  /** Guests of running VMs, by VM ID. */
  readonly running = new Map<number, Guest>();
  private readonly clusters: Record<string, Cluster> = {};
  private readonly servers: Servers;

  constructor(servers: Servers) {
    this.servers = servers;
  }

  etcdOf(cluster: string): Etcd {
    this.clusters[cluster] ??= { etcd: new Etcd() };
    return this.clusters[cluster].etcd;
  }

  /** Starts and stops guests, and lets them join their clusters. @param images of running VMs, by VM ID */
  async follow(images: ReadonlyMap<number, Buffer>): Promise<void> {
    for (const [vmId, guest] of this.running) {
      if (images.has(vmId)) continue;
      guest.stop?.();
      this.running.delete(vmId);
    }
    for (const [vmId, image] of images) if (!this.running.has(vmId)) this.running.set(vmId, await this.boot(image));
    for (const guest of this.running.values()) if (!guest.isNode) await this.join(guest);
  }

  async stop(): Promise<void> {
    await this.follow(new Map());
    for (const [name, { servers }] of Object.entries(this.clusters)) {
      await servers?.stop();
      delete this.clusters[name];
    }
  }

  private async boot(image: Buffer): Promise<Guest> {
    const guest = guestOf(image);
    const { address, config } = guest;
    if (config.machine.type !== "controlplane") return guest;
    const files = issue(this.servers, config.machine.ca, address);
    const [authority, certificate, key] = files.map((file) => readFileSync(file));
    const server = await serveTalos(guest, this.etcdOf(config.cluster.clusterName), { authority, certificate, key });
    return { ...guest, stop: () => server.forceShutdown() };
  }

  private async join(guest: Guest): Promise<void> {
    const { hostname: name, address, config, metadata } = guest;
    const cluster = this.clusters[config.cluster.clusterName];
    const isControlPlane = config.machine.type === "controlplane";
    if (!cluster?.etcd.isBootstrapped) return;
    if (isControlPlane) {
      cluster.etcd.join(name);
      cluster.servers ??= await startApi(config);
    }
    if (!cluster.servers) return;
    const node = {
      ...{ apiVersion: "v1", kind: "Node" },
      metadata: { name, labels: isControlPlane ? { "node-role.kubernetes.io/control-plane": "" } : {} },
      spec: { providerID: metadata["provider-id"] },
      status: { addresses: [{ type: "InternalIP", address }], conditions },
    };
    cluster.servers.run(["kubectl", "create", "-f", "-"], {}, JSON.stringify(node));
    guest.isNode = true;
  }
}

/** Returns the paths of an authority, and of a new certificate for an address and its key. */
function issue(servers: Servers, { crt, key }: Record<string, string>, address: string): string[] {
  const decoded = (text: string) => Buffer.from(text, "base64").toString().replaceAll("ED25519 ", "");
  const authority = servers.file(`${address}-ca.crt`, decoded(crt));
  const [certificate, own] = ["crt", "key"].map((ending) => join(servers.folder, `${address}.${ending}`));
  servers.run([
    ...["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"],
    ...[
      "-CA",
      authority,
      "-CAkey",
      servers.file(`${address}-ca.key`, decoded(key)),
      "-keyout",
      own,
      "-out",
      certificate,
    ],
    ...["-subj", "/CN=node", "-addext", `subjectAltName=IP:${address},IP:127.0.0.1`],
  ]);
  return [authority, certificate, own];
}

/** Starts an API server, and forwards the virtual IP of a control plane to it. */
async function startApi({ machine, cluster }: Open): Promise<Servers> {
  const servers = new Servers();
  const { ip } = machine.network.interfaces[0].vip;
  const [authority, certificate, key] = issue(servers, cluster.ca, ip);
  mkdirSync(dirname(servers.authority));
  copyFileSync(authority, servers.authority);
  await servers.startKubernetes([
    `--client-ca-file=${authority}`,
    `--tls-cert-file=${certificate}`,
    `--tls-private-key-file=${key}`,
  ]);
  const port = Number(new URL(servers.endpoint).port);
  createServer((socket) => pipeline(socket, connect(port, "127.0.0.1"), socket, () => {}))
    .listen(6443, ip)
    .unref();
  return servers;
}
