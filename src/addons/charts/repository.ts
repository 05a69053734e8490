/** Downloads charts. Source: helm.sh/docs/topics/chart_repository, helm.sh/docs/topics/registries. */
import { parse } from "yaml";
import { plainVersion } from "../../config/addons.ts";
import { download, type Route, Unavailable } from "../../util/download.ts";
import { getFromRegistry, manifestType } from "../../util/registry.ts";
import { type Chart, packChart } from "./archive.ts";

interface Entry {
  version: string;
  urls?: string[];
  kubeVersion?: string;
}

/** @throws Unavailable with the URL and the reason */
export async function downloadFromRepository({ repository, name, version }: Chart): Promise<Buffer> {
  const folder = repository.replace(/\/?$/, "/");
  const index = await download(`${folder}index.yaml`);
  const url = archiveUrl(index.toString("utf8"), name, version);
  if (url === undefined) throw new Unavailable(`${repository} has no chart ${name} ${version}`);
  if (url.startsWith("oci://")) {
    const [, path = "", tag = version, digest] = /^(.+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(url) ?? [];
    return pull(path, digest ?? tag);
  }
  return download(new URL(url, folder).href);
}

/** Returns the URL of a chart from an index. */
export function archiveUrl(index: string, name: string, version: string): string | undefined {
  return listedVersion(versionsIn(index, name), version)?.urls?.[0];
}

export interface Listed {
  version: string;
  read: () => Entry;
}

/**
 * Returns the versions of a chart in an index. The YAML parser needs up to a minute for the largest indexes. If the index
 * has Helm's format, an entry is only parsed when it is read.
 */
export function versionsIn(index: string, name: string): Listed[] {
  const listed = itemsOf(index, name)?.map((item) => ({
    version: /^ {4}version: ["']?([^\s"']+)/m.exec(item)?.[1] ?? "",
    read: () => parse(item) as Entry,
  }));
  if (listed) return listed;
  const entries = (parse(index) as { entries?: Record<string, Entry[]> } | null)?.entries?.[name] ?? [];
  return entries.map((entry) => ({ version: String(entry.version), read: () => entry }));
}

export function listedVersion(listed: readonly Listed[], version: string): Entry | undefined {
  return listed.find((each) => plainVersion(each.version) === plainVersion(version))?.read();
}

/** Returns the text of each version of a chart; undefined if the index has another format. */
function itemsOf(index: string, name: string): string[] | undefined {
  const head = `\n  ${name}:\n`;
  const start = index.indexOf(head);
  const rest = start < 0 ? "" : index.slice(start + head.length);
  if (!rest.startsWith("  - ")) return undefined;
  // The start of the next chart, or the end of the list.
  const end = rest.search(/^( {2})?[^\s-]/m);
  const [, ...items] = rest.slice(0, end < 0 ? undefined : end).split(/^ {2}- /m);
  return items.map((item) => `    ${item}`);
}

const chartType = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";

/** @throws Unavailable with the URL and the reason */
export function downloadFromRegistry({ repository, name, version }: Chart, route?: Route): Promise<Buffer> {
  return pull(`${repository}/${name}`, version, route);
}

/** Returns the URL of the API for a reference with `oci://`. */
export function registryUrl(reference: string): string {
  const [host = "", ...path] = reference.slice("oci://".length).split("/");
  return `https://${host === "docker.io" ? "registry-1.docker.io" : host}/v2/${path.join("/")}`;
}

/** @param version the chart's version, or a digest */
async function pull(url: string, version: string, route?: Route): Promise<Buffer> {
  const registry = registryUrl(url);
  // An OCI tag cannot contain a plus sign, so Helm publishes such a version with an underscore.
  const manifest = await getFromRegistry(
    `${registry}/manifests/${version.replace("+", "_")}`,
    { accept: manifestType },
    route,
  );
  const { layers = [] } = JSON.parse(manifest.toString("utf8")) as { layers?: { mediaType: string; digest: string }[] };
  const layer = layers.find(({ mediaType }) => mediaType === chartType);
  if (!layer) throw new Unavailable(`${registry} has no chart`);
  return getFromRegistry(`${registry}/blobs/${layer.digest}`, {}, route);
}

/**
 * Returns the only template of a chart that wraps published manifests. Its annotation stops Helm from deleting them,
 * because deleting a CRD deletes all objects of its kind.
 */
const template = (file: string) =>
  `{{ .Files.Get "${file}" | replace "\\n  annotations:\\n" "\\n  annotations:\\n    helm.sh/resource-policy: keep\\n" }}\n`;

/** @throws Unavailable with the URL and the reason */
export async function chartOfManifests(chart: Chart, url: string): Promise<Buffer> {
  return packManifests(chart, url.slice(url.lastIndexOf("/") + 1), (await download(url)).toString("utf8"));
}

export function packManifests({ name, version }: Chart, file: string, text: string): Buffer {
  return packChart(name, version, { "templates/manifests.yaml": template(file), [file]: text });
}
