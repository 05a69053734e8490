/** Downloads charts. Source: helm.sh/docs/topics/chart_repository, helm.sh/docs/topics/registries. */
import { parse } from "yaml";
import { plainVersion } from "../../config/addons.ts";
import { download, Unavailable } from "../../machines/tools/download.ts";
import { getFromRegistry, manifestType } from "../../machines/tools/registry.ts";
import { type Chart, packChart } from "./archive.ts";

interface Entry {
  version: string;
  urls?: string[];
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

/**
 * Returns the URL of a chart from an index. The YAML parser needs up to a minute for the largest indexes. If the index
 * has Helm's format, only the entry of the requested version is parsed.
 */
export function archiveUrl(index: string, name: string, version: string): string | undefined {
  const versions = itemsOf(index, name);
  const line = new RegExp(`^ {4}version: ["']?v?${plainVersion(version).replace(/[.+]/g, "\\$&")}["']?$`, "m");
  const entries = versions
    ? versions.filter((item) => line.test(item)).map((item) => parse(item) as Entry)
    : (parse(index) as { entries?: Record<string, Entry[]> } | null)?.entries?.[name];
  return entries?.find((entry) => plainVersion(entry.version) === plainVersion(version))?.urls?.[0];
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
export function downloadFromRegistry({ repository, name, version }: Chart): Promise<Buffer> {
  return pull(`${repository}/${name}`, version);
}

/** @param version or a digest */
async function pull(url: string, version: string): Promise<Buffer> {
  const [host = "", ...path] = url.slice("oci://".length).split("/");
  const registry = `https://${host === "docker.io" ? "registry-1.docker.io" : host}/v2/${path.join("/")}`;
  // A tag cannot contain a plus sign.
  const manifest = await getFromRegistry(`${registry}/manifests/${version.replace("+", "_")}`, {
    accept: manifestType,
  });
  const { layers = [] } = JSON.parse(manifest.toString("utf8")) as { layers?: { mediaType: string; digest: string }[] };
  const layer = layers.find(({ mediaType }) => mediaType === chartType);
  if (!layer) throw new Unavailable(`${registry} has no chart`);
  return getFromRegistry(`${registry}/blobs/${layer.digest}`);
}

/**
 * Template of the chart. Helm does not delete what it has installed with this annotation: with a definition, Kubernetes
 * would delete all objects of its kind.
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
