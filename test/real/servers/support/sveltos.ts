/** Sveltos' addon-controller as a process, and small charts that replace those of the add-ons. */
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import { manifestsUrl } from "../../../../catalogue/charts/archive.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { freePort } from "../../../support/ports.ts";
import { objectOf } from "../example.ts";
import type { Servers } from "../servers.ts";
import { accountKubeconfig, install, manifests, render } from "./controllers.ts";

/** Starts the controller with the arguments, the account and the roles from its chart. */
export async function startSveltos(servers: Servers, sveltos: AddonPlan): Promise<void> {
  const namespace = sveltos.namespace.name;
  const objects = await render(servers, sveltos);
  install(servers, objects, namespace);
  const { template } = objectOf(objects, "Deployment", "addon-controller").spec as {
    template: { spec: { serviceAccountName: string; containers: [{ args: string[] }] } };
  };
  const { serviceAccountName, containers } = template.spec;
  const local = [
    `--diagnostics-address=127.0.0.1:${await freePort()}`,
    `--health-addr=127.0.0.1:${await freePort()}`,
    "--helm-chart-update-check-interval=0",
  ];
  servers.start(["addon-controller", ...containers[0].args, ...local], {
    KUBECONFIG: accountKubeconfig(servers, namespace, serviceAccountName),
    NAMESPACE: namespace,
    TMPDIR: servers.folder,
  });
}

/** Installs the definitions of Cluster API that Sveltos reads, without their conversion webhooks. */
export async function defineClusterApi(servers: Servers, operator: AddonPlan): Promise<void> {
  for (const { kind, spec } of operator.objects) {
    if (!/^(Core|ControlPlane|Infrastructure)Provider$/.test(kind)) continue;
    const { url } = (spec as { fetchConfig: { url: string } }).fetchConfig;
    const objects = await manifests(basename(url), url.replace("/releases/", "/releases/download/"));
    const definitions = objects
      .filter(({ metadata }) => /^(clusters|machines|proxmoxclusters|taloscontrolplanes)\./.test(metadata.name))
      .map((each) => ({ ...each, spec: { ...(each.spec as object), conversion: { strategy: "None" } } }));
    install(servers, definitions, "default");
  }
}

/**
 * Serves the real manifests of add-ons, and a replacement for each chart, with the same name and version. It contains
 * the ConfigMap `<release>-values` with its values, and definitions without a schema for the objects of the add-on.
 * @returns addresses on loopback, by the public ones
 */
export async function serveAddons(servers: Servers, addons: readonly AddonPlan[]): Promise<Record<string, string>> {
  const { folder, address } = await serveFiles(servers);
  const addresses: Record<string, string> = {};
  for (const { chart, objects } of new Map(addons.map((addon) => [addon.name, addon])).values()) {
    if (!chart) continue;
    const url = manifestsUrl(chart);
    if (url) {
      servers.file(`served/${basename(url)}`, documents(await manifests(basename(url), url)));
      addresses[url] = `${address}/${basename(url)}`;
      continue;
    }
    const { name, version, repository } = chart;
    mkdirSync(join(servers.folder, name, "templates"), { recursive: true });
    servers.file(`${name}/Chart.yaml`, JSON.stringify({ apiVersion: "v2", name, version }));
    servers.file(`${name}/templates/values.yaml`, valuesTemplate);
    servers.file(`${name}/templates/definitions.yaml`, documents(definitionsFor(objects)));
    servers.run(["helm", "package", join(servers.folder, name), "--destination", folder]);
    addresses[repository] = address;
  }
  servers.run(["helm", "repo", "index", folder]);
  return addresses;
}

/** Serves the files in a new folder of the servers. */
export async function serveFiles(servers: Servers, host = "127.0.0.1"): Promise<{ folder: string; address: string }> {
  const folder = join(servers.folder, "served");
  mkdirSync(folder);
  const server = createServer(({ url = "" }, response) => {
    const file = join(folder, basename(url));
    if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
  });
  await once(server.listen(0, host).unref(), "listening");
  return { folder, address: `http://${host}:${(server.address() as AddressInfo).port}` };
}

const valuesTemplate = `apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-values
data:
  values: {{ toJson .Values | quote }}
`;

function documents(objects: readonly object[]): string {
  return objects.map((object) => `${JSON.stringify(object)}\n`).join("---\n");
}

/** Returns definitions without a schema for the custom resources among objects. */
export function definitionsFor(objects: readonly KubernetesObject[]): object[] {
  const custom = objects.filter(({ apiVersion }) => /\..*(?<!\.k8s\.io)\//.test(apiVersion));
  return [...new Map(custom.map((object) => [object.kind, object])).values()].map(({ apiVersion, kind, metadata }) => {
    const [group, name] = apiVersion.split("/");
    const plural = `${kind.toLowerCase().replace(/(?<!a)y$/, "ie")}s`;
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    return {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        names: { kind, plural },
        scope: metadata.namespace ? "Namespaced" : "Cluster",
        versions: [{ name, served: true, storage: true, schema }],
      },
    };
  });
}
