import { issueCertificate } from "../../operations/certificates/client-certificate.ts";
import { documentsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { type ClientCredentials, decode, encode } from "./client-credentials.ts";
import { parseDuration } from "./duration.ts";
import type { Yaml } from "./interface.ts";

/** Returns a kubeconfig for the administrator of a cluster, from a control plane's machine configuration. */
export function kubeconfigOf(machineConfiguration: string): string {
  const { cluster }: Yaml = mainDocumentOf(machineConfiguration);
  const lifetimeMs = parseDuration(String(cluster.adminKubeconfig?.certLifetime)) || 365 * 86_400_000;
  const [fromMs, untilMs] = [Date.now() - 10_000, Date.now() + lifetimeMs];
  const user = issueCertificate(cluster.ca, { user: "admin", group: "system:masters", fromMs, untilMs });
  const accepted: { crt: string }[] = [...(cluster.acceptedCAs ?? []), cluster.ca];
  const name: string = cluster.clusterName;
  return `apiVersion: v1
kind: Config
clusters:
- name: ${name}
  cluster:
    server: ${cluster.controlPlane.endpoint}
    certificate-authority-data: ${encode(accepted.map(({ crt }) => decode(crt)).join(""))}
users:
- name: admin@${name}
  user:
    client-certificate-data: ${user.crt}
    client-key-data: ${user.key}
contexts:
- context:
    cluster: ${name}
    namespace: default
    user: admin@${name}
  name: admin@${name}
current-context: admin@${name}
`;
}

/** Reads a context of a kubeconfig. @param name of the context. @default the current one */
export function partsOf(kubeconfig: string, name?: string): ClientCredentials & { cluster: string; host: string } {
  const [config] = documentsOf(kubeconfig) as Yaml[];
  const context = config.contexts.find((entry: Yaml) => entry.name === (name ?? config["current-context"])).context;
  const cluster = config.clusters.find((entry: Yaml) => entry.name === context.cluster).cluster;
  const user = config.users.find((entry: Yaml) => entry.name === context.user).user;
  return {
    cluster: context.cluster,
    host: cluster.server,
    caCertificate: cluster["certificate-authority-data"],
    clientCertificate: user["client-certificate-data"],
    clientKey: user["client-key-data"],
  };
}
