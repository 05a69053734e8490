/**
 * Secrets with the keys of a downstream cluster, and with its administrator's access. Without Talos, they have
 * placeholders instead of certificates. Sources: github.com/kubernetes-sigs/cluster-api, v1.12.10: util/kubeconfig/kubeconfig.go;
 * siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/secrets.go.
 */
import { parse, stringify } from "yaml";
import { withRecentResults } from "../../../config/recent-results.ts";
import { type ClientCredentials, decode, encode } from "../../talos/client-credentials.ts";
import { talosconfigOf } from "../../talos/generate.ts";
import type { Guests } from "../../talos/guests.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { kubeconfigOf, partsOf } from "../../talos/kubeconfig.ts";
import type { World } from "../../world/world.ts";
import type { ClusterApi } from "../api.ts";
import { downstreamKey } from "../cluster-keys.ts";

const parseTalosconfig = withRecentResults((text) => parse(text));

/** A cluster that is created again has other credentials. */
const placeholder = (what: string, { metadata }: KubernetesObject) => encode(`${what} of ${metadata.uid}`);

/** Returns the keys of a cluster. They are only generated if their Secret does not exist. */
export function bundleOf(api: ClusterApi, cluster: KubernetesObject, guests: Guests): string {
  const bundle = read(api, cluster, "talos", "bundle") ?? guests.newBundle();
  const { crt, key } = parse(bundle).certs.k8s;
  if (!read(api, cluster, "talos", "bundle")) write(api, cluster, "talos", { bundle });
  if (!read(api, cluster, "ca", "tls.crt"))
    write(api, cluster, "ca", { "tls.crt": decode(crt), "tls.key": decode(key) });
  return bundle;
}

/** @param configuration of a control plane */
export function writeKubeconfig(api: ClusterApi, cluster: KubernetesObject, configuration: string): void {
  const stored = read(api, cluster, "kubeconfig", "value");
  if (stored && !stored.includes(placeholder("certificate", cluster))) return;
  const { host, ...credentials } = partsOf(kubeconfigOf(configuration));
  write(api, cluster, "kubeconfig", { value: kubeconfigWith(cluster.metadata.name, host, credentials) });
}

/** @param endpoints addresses of the control planes */
export function writeTalosconfig(
  api: ClusterApi,
  cluster: KubernetesObject,
  guests: Guests,
  endpoints: string[],
): void {
  const { name } = cluster.metadata;
  const bundle = read(api, cluster, "talos", "bundle");
  const stored = parseTalosconfig(read(api, cluster, "talosconfig", "talosconfig") ?? "{}").contexts?.[name];
  if (!bundle || String(stored?.endpoints) === String(endpoints)) return;
  write(api, cluster, "talosconfig", { talosconfig: talosconfigOf(name, guests.credentials(bundle), endpoints) });
}

/** @param cluster with its endpoint */
export function writePlaceholders(api: ClusterApi, cluster: KubernetesObject): void {
  const { name, namespace } = cluster.metadata;
  if (api.get("v1", "Secret", `${name}-kubeconfig`, namespace)) return;
  const { host, port } = cluster.spec.controlPlaneEndpoint;
  const credentials = {
    caCertificate: placeholder("authority", cluster),
    clientCertificate: placeholder("certificate", cluster),
    clientKey: placeholder("key", cluster),
  };
  write(api, cluster, "kubeconfig", { value: kubeconfigWith(name, `https://${host}:${port}`, credentials) });
  write(api, cluster, "talosconfig", { talosconfig: talosconfigOf(name, credentials, [host]) });
}

function kubeconfigWith(name: string, server: string, credentials: ClientCredentials): string {
  const { caCertificate: ca, clientCertificate: crt, clientKey: key } = credentials;
  const [user, context] = [`${name}-admin`, `${name}-admin@${name}`];
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server, "certificate-authority-data": ca } }],
    contexts: [{ name: context, context: { cluster: name, user } }],
    "current-context": context,
    users: [{ name: user, user: { "client-certificate-data": crt, "client-key-data": key } }],
  };
  return stringify(kubeconfig, { lineWidth: 0 });
}

function read(api: ClusterApi, { metadata }: KubernetesObject, file: string, key: string): string | undefined {
  const data = api.get("v1", "Secret", `${metadata.name}-${file}`, metadata.namespace)?.data;
  const value = (data as Record<string, string> | undefined)?.[key];
  return value && decode(value);
}

function write(api: ClusterApi, cluster: KubernetesObject, file: string, stringData: Record<string, string>): void {
  const { name, namespace } = cluster.metadata;
  if (api.state.terminating?.[String(namespace)] !== undefined) return;
  api.apply({
    apiVersion: "v1",
    kind: "Secret",
    type: file === "kubeconfig" ? "cluster.x-k8s.io/secret" : "Opaque",
    metadata: { name: `${name}-${file}`, namespace, labels: { "cluster.x-k8s.io/cluster-name": name } },
    stringData,
  });
}

/** Returns whether a provider has written a Secret for a cluster, with which it is deleted. */
export function isProviderSecret({ kind, metadata }: KubernetesObject, cluster: string): boolean {
  return (
    kind === "Secret" &&
    ["talos", "ca", "talosconfig", "kubeconfig"].some((file) => metadata.name === `${cluster}-${file}`)
  );
}

/** Returns the ID of the downstream cluster that accepts a placeholder as a client certificate. */
export function downstreamFor(world: World, certificate: string): string | undefined {
  for (const [home, { objects }] of Object.entries(world.state.parts.kubernetes?.clusters ?? {})) {
    const cluster = Object.values(objects).find(
      (object) => object.kind === "Cluster" && placeholder("certificate", object) === certificate,
    );
    if (cluster) return downstreamKey(home, cluster.metadata.name);
  }
  return undefined;
}
