/** Runs the providers that the add-on cluster-api-operator lists, with their webhooks. This replaces the operator. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { placed } from "../../../../tools/charts/providers.ts";
import { freePort } from "../../../support/ports.ts";
import type { Open } from "../../proxmox/support/client.ts";
import { named, sol } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { accountKubeconfig, install, manifests } from "./controllers.ts";

/** The Proxmox provider has no flags for the port of its webhooks and the folder of their certificate. */
const fixed = { program: "capmox", port: 9443, folder: "k8s-webhook-server/serving-certs" };

/** Programs by the kind of their provider, each with its flag for the address of health checks. */
const programs: Record<string, [name: string, health: string]> = {
  CoreProvider: ["capi", "--health-addr"],
  BootstrapProvider: ["cabpt", "--health-addr"],
  ControlPlaneProvider: ["cacppt", "--health-addr"],
  IPAMProvider: ["ipam", "--health-probe-bind-address"],
  InfrastructureProvider: [fixed.program, "--health-probe-bind-address"],
};

/** @param only programs to run; the other providers only get their definitions. @default all */
export async function startProviders(servers: Servers, only?: readonly string[]): Promise<void> {
  const { objects, namespace } = named(sol.addons, "cluster-api-operator");
  const folder = join(servers.folder, fixed.folder);
  mkdirSync(folder, { recursive: true });
  const { certificate } = servers.certificate("tls");
  for (const name of ["tls.crt", "tls.key"]) copyFileSync(join(servers.folder, name), join(folder, name));
  const caBundle = readFileSync(certificate, "base64");
  const providers = [];
  for (const { kind, spec } of objects) {
    const [program, health] = programs[kind] ?? assert.fail(kind);
    const port = program === fixed.program ? fixed.port : await freePort();
    const all = await components((spec as Open).fetchConfig.url, namespace.name);
    if (only && !only.includes(program)) {
      const definitions = all.filter((object) => object.kind === "CustomResourceDefinition");
      install(
        servers,
        definitions.map((each) => ({ ...each, spec: { ...(each.spec as Open), conversion: undefined } })),
        namespace.name,
      );
      continue;
    }
    const served = all.map((object) => withWebhooksAt(object, port, caBundle));
    install(servers, served, namespace.name);
    servers.apply(...served.filter((object) => object.kind.endsWith("WebhookConfiguration")));
    const deployment: Open = all.find((object) => object.kind === "Deployment");
    const pod = deployment.spec.template.spec;
    const webhooks = program === fixed.program ? [] : [`--webhook-port=${port}`, `--webhook-cert-dir=${folder}`];
    // Leader election needs a pod.
    const args = pod.containers[0].args.filter((arg: string) => !/leader-elect|diagnostics/.test(arg));
    const command = [program, ...args, ...webhooks, `${health}=0`, "--diagnostics-address=0"];
    providers.push({ command, port, account: pod.serviceAccountName ?? "default" });
  }
  const controllers = [
    "clusterrole-aggregation",
    "garbage-collector",
    "namespace",
    "serviceaccount",
    "deployment",
    "replicaset",
  ];
  servers.start([
    ...["kube-controller-manager", `--kubeconfig=${servers.env.KUBECONFIG}`, "--leader-elect=false", "--secure-port=0"],
    `--controllers=${controllers.map((name) => `${name}-controller`).join()}`,
  ]);
  for (const { command, account } of providers) {
    const kubeconfig = await eventually(() => accountKubeconfig(servers, namespace.name, account));
    servers.start(command, { KUBECONFIG: kubeconfig, TMPDIR: servers.folder });
  }
  for (const { port } of providers) {
    await eventually(() =>
      servers.run(["curl", "--noproxy", "*", "--cacert", certificate, `https://127.0.0.1:${port}`]),
    );
  }
}

async function components(url: string, namespace: string): Promise<KubernetesObject[]> {
  const objects = await manifests(url.split("/").at(-1) ?? "", url.replace("/releases/", "/releases/download/"));
  return placed(objects, namespace);
}

export function withWebhooksAt(object: KubernetesObject, port: number, caBundle: string): KubernetesObject {
  return JSON.parse(JSON.stringify(object), (key, value) =>
    key === "clientConfig" && value.service
      ? { url: `https://127.0.0.1:${port}${value.service.path}`, caBundle }
      : value,
  );
}
