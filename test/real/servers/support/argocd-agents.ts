/** The principal and the agents of Argo CD, with the charts, Secrets and certificates of their add-ons. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type AddonPlan, secretPlaceholder } from "../../../../catalogue/addon.ts";
import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { objectOf } from "../example.ts";
import type { Servers } from "../servers.ts";
import { install, render } from "./controllers.ts";
import { Pod } from "./pod.ts";
import { PodNetwork } from "./private-network.ts";

const namespace = "argocd";
const redisPassword = "password-of-redis";

/** The files of each ClusterIssuer. */
export type Issuers = Record<string, { certificate: string; key: string }>;

/** Returns a network with Argo CD's Redis. A principal that opens its Redis proxy fails there, because the port is taken. */
export async function agentNetwork(cluster: Servers): Promise<PodNetwork> {
  const network = await PodNetwork.of(cluster);
  network.start(["redis-server", "--bind", "127.0.0.1", "--save", "", "--requirepass", redisPassword]);
  cluster.apply(secret("argocd-redis", { auth: redisPassword }));
  return network;
}

/** @param secrets values by their keys in the stack file */
export async function startAgentAddon(
  network: Servers,
  addon: AddonPlan,
  { issuers, secrets, host }: { issuers: Issuers; secrets: Record<string, string>; host: string },
): Promise<Pod> {
  const objects = await render(network, addon);
  install(network, objects, namespace);
  for (const { name, keys, configKey } of addon.secrets) {
    const entries = Object.entries(keys).map(([key, text]) => [
      key,
      text === secretPlaceholder ? secrets[configKey] : text,
    ]);
    network.apply(secret(name, Object.fromEntries(entries)));
  }
  network.apply(...addon.objectsBefore.map(({ spec }) => issued(network, spec as Yaml, issuers)));
  const options = { name: addon.name, address: "127.0.0.1", program: "argocd-agent" };
  const pod = new Pod(network, objectOf(objects, "Deployment", addon.name), options);
  pod.write("/etc/hosts", `127.0.0.1 argocd-redis ${host}\n`);
  pod.start();
  return pod;
}

function secret(name: string, stringData: Record<string, string>): KubernetesObject {
  return { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, stringData };
}

/** Returns the Secret that cert-manager would create for a Certificate. */
function issued(servers: Servers, spec: Yaml, issuers: Issuers): KubernetesObject {
  const issuer = issuers[spec.issuerRef.name] ?? assert.fail(spec.issuerRef.name);
  const key = join(servers.folder, "issued.key");
  const certificate = servers.run([
    ...["openssl", "req", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-subj", `/CN=${spec.commonName}`],
    ...["-CA", issuer.certificate, "-CAkey", issuer.key, "-addext", "basicConstraints=CA:false"],
    ...["-addext", `subjectAltName=DNS:${spec.dnsNames.join(",DNS:")}`],
    ...["-addext", `extendedKeyUsage=${spec.usages.join().replaceAll(" auth", "Auth")}`],
  ]);
  const data = {
    "tls.crt": certificate,
    "tls.key": readFileSync(key, "utf8"),
    "ca.crt": readFileSync(issuer.certificate, "utf8"),
  };
  return { ...secret(spec.secretName, data), type: "kubernetes.io/tls" };
}
