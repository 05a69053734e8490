/**
 * Secrets with the administrator's access to a downstream cluster. They have the real format, but placeholders instead
 * of certificates. Sources: github.com/kubernetes-sigs/cluster-api, v1.12.10: util/kubeconfig/kubeconfig.go;
 * siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/secrets.go.
 */
import { stringify } from "yaml";
import { encode } from "../../talos/client-credentials.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { World } from "../../world/world.ts";
import type { ClusterApi } from "../api.ts";
import { downstreamKey } from "../cluster-keys.ts";

/** A cluster that is created again has other credentials. */
const placeholder = (what: string, { metadata }: KubernetesObject) => encode(`${what} of ${metadata.uid}`);

/** @param cluster with its endpoint */
export function writeCredentials(api: ClusterApi, cluster: KubernetesObject): void {
  const { name, namespace } = cluster.metadata;
  if (api.get("v1", "Secret", `${name}-talosconfig`, namespace)) return;
  const { host, port } = cluster.spec.controlPlaneEndpoint;
  const [ca, crt, key] = ["authority", "certificate", "key"].map((what) => placeholder(what, cluster));
  const [user, context] = [`${name}-admin`, `${name}-admin@${name}`];
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: `https://${host}:${port}`, "certificate-authority-data": ca } }],
    contexts: [{ name: context, context: { cluster: name, user } }],
    "current-context": context,
    users: [{ name: user, user: { "client-certificate-data": crt, "client-key-data": key } }],
  };
  const talosconfig = { context: name, contexts: { [name]: { endpoints: [host], ca, crt, key } } };
  const secret = (file: string, stringData: Record<string, string>) => ({
    apiVersion: "v1",
    kind: "Secret",
    type: "cluster.x-k8s.io/secret",
    metadata: { name: `${name}-${file}`, namespace, labels: { "cluster.x-k8s.io/cluster-name": name } },
    stringData,
  });
  api.apply(secret("kubeconfig", { value: stringify(kubeconfig) }));
  api.apply(secret("talosconfig", { talosconfig: stringify(talosconfig) }));
}

/** Returns the ID of the downstream cluster that accepts a client certificate. */
export function downstreamFor(world: World, certificate: string): string | undefined {
  for (const [home, { objects }] of Object.entries(world.state.parts.kubernetes?.clusters ?? {})) {
    const cluster = Object.values(objects).find(
      (object) => object.kind === "Cluster" && placeholder("certificate", object) === certificate,
    );
    if (cluster) return downstreamKey(home, cluster.metadata.name);
  }
  return undefined;
}
