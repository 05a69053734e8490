/** Reads what settings have done to a real node. It never reads the machine configuration, which only shows what Talos has accepted. */
import { once } from "node:events";
import { connect } from "node:tls";
import { parseAllDocuments } from "yaml";
import type { RealCluster } from "./cluster.ts";

/** Talos' own records, and its extensions: a new container runs no installer, so it keeps those of the boot image. */
const ofTalos = /^((cluster|extensions)\.)?talos\.dev\//;
const randomPort = /(?<=staticPodURL: \S+):\d+/;

/** Returns the effects on a node, by their names. @param files that the settings create or change */
export async function effectsOn(cluster: RealCluster, name: string, files: string[]): Promise<Record<string, string>> {
  const talosctl = (line: string): Promise<string> => cluster.talosctl(name, ...line.split(" "));
  const specs = async (line: string): Promise<unknown[]> =>
    parseAllDocuments(await talosctl(`get ${line} -o yaml`)).map((each) => each.toJS().spec);
  const { metadata, spec, status } = await cluster.get(`node ${name}`);
  const effects: Record<string, unknown> = {
    labels: metadata.labels,
    annotations: Object.entries(metadata.annotations).filter(([key]) => !ofTalos.test(key)),
    taints: (spec.taints ?? []).map(({ key, value = "", effect }) => `${key}=${value}:${effect}`).sort(),
    capacity: `${status.capacity.pods} pods`,
    resolvers: await specs("resolvers"),
    timeServers: await specs("timeservers"),
    routes: (await specs("routes")).flatMap(({ dst, gateway }) => (gateway ? `${dst} via ${gateway}` : [])).sort(),
    firewall: await specs("nftableschains"),
    kubelet: await programOf(talosctl, "kubelet"),
    staticPods: await staticPodsOf(cluster, name),
  };
  for (const file of files) effects[file] = (await talosctl(`read ${file}`).catch(absent)).replace(randomPort, "");
  if ("node-role.kubernetes.io/control-plane" in metadata.labels) {
    effects.etcd = await programOf(talosctl, "etcd");
    effects.listeners = [...new Set((await talosctl("netstat -lt")).match(/\S+:(2381|10257|10259)\b/g))].sort();
    effects.certificateNames = await namesAt(cluster.addressOf(name), 6443);
    effects.manifests = await cluster.kubectl("get", "namespaces", "--selector=from=manifest", "--output=name");
  }
  return Object.fromEntries(
    Object.entries(effects).map(([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)]),
  );
}

function absent(error: Error): string {
  if (!/no such file/.test(error.message)) throw error;
  return "absent";
}

/** Returns the arguments and the environment of a running process. */
async function programOf(talosctl: (line: string) => Promise<string>, program: string): Promise<string[]> {
  const row = (await talosctl("processes")).split("\n").find((each) => each.includes(`/usr/local/bin/${program} `));
  const [, pid] = row?.split(/\s+/) ?? [];
  const text = (await talosctl(`read /proc/${pid}/cmdline`)) + (await talosctl(`read /proc/${pid}/environ`));
  // etcd only gets the initial members at its first start.
  return text
    .split("\0")
    .filter((word) => !word.startsWith("--initial-"))
    .sort();
}

async function staticPodsOf(cluster: RealCluster, name: string): Promise<string[]> {
  const { items } = await cluster.get(`pods --all-namespaces --field-selector=spec.nodeName=${name}`);
  return items
    .filter(({ metadata }) => metadata.annotations?.["kubernetes.io/config.mirror"])
    .map(({ metadata, spec, status }) => `${metadata.name} ${status.phase} ${spec.containers[0].command?.join(" ")}`);
}

async function namesAt(host: string, port: number): Promise<string[] | undefined> {
  const socket = connect({ host, port, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { subjectaltname } = socket.getPeerCertificate();
  socket.destroy();
  return subjectaltname?.split(", ").sort();
}
