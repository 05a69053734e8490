/** The controller and the webhook of cert-manager, with the arguments, the configuration and the roles of its chart. */

import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { freePort } from "../../../support/ports.ts";
import { objectOf } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { install, type Release, render } from "./controllers.ts";
import { Pod, secretData } from "./pod.ts";

const namespace = "cert-manager";

/** Returns the pod of the controller. The definitions of the Gateway API must exist. */
export async function startCertManager(servers: Servers, release: Release, address: string): Promise<Pod> {
  const objects = await render(servers, release);
  install(servers, objects, namespace);
  const start = (name: string, program: string, args: string[]) => {
    const pod = new Pod(servers, objectOf(objects, "Deployment", name), { name, address, program, args });
    pod.start();
    return pod;
  };
  const port = await freePort();
  const ports = [
    `--secure-port=${port}`,
    `--healthz-port=${await freePort()}`,
    `--metrics-listen-address=${address}:9401`,
  ];
  start("cert-manager-webhook", "cert-manager-webhook", ports);
  await registerWebhooks(servers, objects, port);
  const listeners = [`--metrics-listen-address=${address}:9402`, `--internal-healthz-listen-address=${address}:9403`];
  return start("cert-manager", "cert-manager-controller", listeners);
}

/** Does the work of cainjector, and waits as the chart's start-up check does. */
async function registerWebhooks(servers: Servers, objects: KubernetesObject[], port: number): Promise<void> {
  const name = "cert-manager-webhook";
  const caBundle = await eventually(() => btoa(String(secretData(servers, namespace, `${name}-ca`)["ca.crt"])));
  const spec = { type: "ExternalName", externalName: "localhost" };
  servers.apply({ apiVersion: "v1", kind: "Service", metadata: { name, namespace }, spec });
  for (const each of objects.filter(({ kind }) => kind.endsWith("WebhookConfiguration"))) {
    const webhooks = (each.webhooks as Yaml[]).map((hook) => ({
      ...hook,
      clientConfig: { caBundle, service: { ...hook.clientConfig.service, port } },
    }));
    servers.apply({ ...each, webhooks });
  }
  const issuer = { apiVersion: "cert-manager.io/v1", kind: "Issuer", metadata: { name }, spec: { selfSigned: {} } };
  await eventually(() => servers.run(["kubectl", "create", "--dry-run=server", "-f", "-"], {}, JSON.stringify(issuer)));
}
