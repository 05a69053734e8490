/** Charts, manifests and credentials for real controllers, which run as processes instead of pods. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Chart, Values } from "../../../../src/addons/addon.ts";
import type { KubernetesObject } from "../../../../src/model/facts.ts";
import { fetchDefinitions } from "../../../../tools/charts/api/api-sources.ts";
import { readManifests } from "../../../../tools/charts/api/manifests.ts";
import { fetchChart } from "../../../../tools/charts/sources.ts";
import { sol } from "../example.ts";
import type { Servers } from "../servers.ts";

const root = join(import.meta.dirname, "../../../..");
const cache = ".orrery/charts";

/** A Helm release. The plan of an add-on is one. */
export interface Release {
  name: string;
  chart?: Chart | undefined;
  namespace: { name: string };
  values: Values;
}

/** Returns the path of a file or folder in the folder `ORRERY_TEST_SOURCES`, if it exists. */
export function localSource(name: string): string | undefined {
  const folder = process.env.ORRERY_TEST_SOURCES;
  return folder && existsSync(join(folder, name)) ? join(folder, name) : undefined;
}

/** Returns the folder of a chart: the local source with its name, or a download from its repository. */
export async function chartFolder(chart: Chart): Promise<string> {
  return localSource(chart.name) ?? (await fetchChart(chart, root, cache)).folder;
}

/** Returns the objects of the local source with this file name, or of a download from the URL. */
export async function manifests(name: string, url: string): Promise<KubernetesObject[]> {
  const file = localSource(name);
  return file ? parsed(readFileSync(file, "utf8")) : (fetchDefinitions(join(root, cache), url) as Promise<never>);
}

/** Installs the definitions of custom resources from a URL, or from the local source with its file name. */
export async function define(servers: Servers, url: string): Promise<void> {
  const objects = await manifests(basename(url), url);
  servers.apply(...objects.filter(({ kind }) => kind === "CustomResourceDefinition"));
  awaitDefinitions(servers);
}

/** Returns the objects of a release, including definitions and hooks. */
export async function render(servers: Servers, release: Release, flags: string[] = []): Promise<KubernetesObject[]> {
  const { name, chart = assert.fail(`${name} has no chart`), namespace, values } = release;
  const place = ["--namespace", namespace.name, "--kube-version", sol.facts.release.kubernetes];
  const args = ["template", name, await chartFolder(chart), ...place, "--include-crds", "--values", "-", ...flags];
  const options = { env: servers.env, input: JSON.stringify(values), encoding: "utf8", maxBuffer: 2 ** 28 } as const;
  const { status, stdout, stderr, error } = spawnSync("helm", args, options);
  assert.equal(status, 0, error?.message ?? stderr);
  return parsed(stdout);
}

/**
 * Applies the objects that a controller needs: definitions, accounts, roles and configuration. It skips workloads, and
 * webhooks, which would have no server.
 * @param namespace is created, and is the default for objects without one
 */
export function install(servers: Servers, objects: readonly KubernetesObject[], namespace: string): void {
  const needed = /^(CustomResourceDefinition|ServiceAccount|(Cluster)?Role(Binding)?|ConfigMap|Secret)$/;
  const isClusterWide = (kind: string) => /^(CustomResourceDefinition|ClusterRole)/.test(kind);
  const placed = objects
    .filter(({ kind }) => needed.test(kind))
    .map((each) => (isClusterWide(each.kind) ? each : { ...each, metadata: { namespace, ...each.metadata } }));
  const namespaces = new Set([namespace, ...placed.flatMap(({ metadata }) => metadata.namespace ?? [])]);
  servers.apply(...[...namespaces].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })));
  servers.apply(...placed);
  if (placed.some(({ kind }) => kind === "CustomResourceDefinition")) {
    awaitDefinitions(servers);
  }
}

/** Returns the path of a kubeconfig with a token of a ServiceAccount, so that its roles apply. */
export function accountKubeconfig(servers: Servers, namespace: string, account: string): string {
  const token = servers.kubectl(`create token ${account} --namespace ${namespace} --duration 6h`);
  return servers.kubeconfig(`${namespace}-${account}`, token, namespace);
}

function awaitDefinitions(servers: Servers, attempts = 10): void {
  try {
    servers.kubectl("wait --for condition=Established --timeout 100s crd --all");
  } catch (error) {
    // kubectl fails if a new definition has no conditions yet.
    if (attempts === 1 || !String(error).includes("accessor error")) throw error;
    awaitDefinitions(servers, attempts - 1);
  }
}

function parsed(text: string): KubernetesObject[] {
  const { objects, problems } = readManifests(text);
  assert.deepEqual(problems, []);
  return objects as unknown as KubernetesObject[];
}
