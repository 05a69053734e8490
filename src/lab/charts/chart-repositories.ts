/** Simulated chart repositories and registries with the catalogue's charts, and the Image Factory. */
import type { IncomingMessage } from "node:http";
import { stringify } from "yaml";
import { packChart } from "../../addons/charts/archive.ts";
import type { Release } from "../../config/index.ts";
import { sha256 } from "../../util/checksums.ts";
import { chartSources, defaultVersions, versionsOf } from "../kubernetes/charts.ts";
import { type LoopbackServer, serveHttp } from "../loopback.ts";
import type { World } from "../world/world.ts";
import { contentOf, isImager, isRegistered, schematicOfUrl } from "./image-factory.ts";
import { releasedManifests } from "./manifests.ts";
import { systemVersions, versionList } from "./version-lists.ts";

const token = "lab";

interface Response {
  status: number;
  headers?: Record<string, string>;
  body?: string | Buffer;
}

/**
 * Starts a mirror of all repositories on a loopback port.
 * @param releases decide the versions of charts that follow the release
 */
export async function openChartRepositories(world: World, releases: readonly Release[]): Promise<LoopbackServer> {
  return serveHttp(async (request, response) => {
    const { status, headers, body } = await respond(world, releases, request);
    response.writeHead(status, headers);
    response.end(body);
  });
}

async function respond(world: World, releases: readonly Release[], request: IncomingMessage): Promise<Response> {
  const url = `https:/${request.url}`;
  const schematic = schematicOfUrl(url);
  try {
    await world.enter({ provider: schematic ? "images" : "charts", operation: "get", token: "", subject: url });
  } catch {
    return { status: 503 };
  }
  if (schematic) return isRegistered(world, schematic) ? { status: 200, body: contentOf(url) } : { status: 404 };
  if (isImager(url)) return { status: 200, body: contentOf(url) };
  const list = versionList(url, releases);
  if (list) return { status: 200, body: JSON.stringify(list) };
  const manifests = releasedManifests(url);
  if (manifests) return { status: 200, body: manifests };
  const charts = publishedCharts(releases);
  if (/^https:\/\/[^/]+\/(token|v2)\b/.test(url)) {
    const kubelets = systemVersions("kubernetes", releases).map((version) => ({
      repository: "oci://ghcr.io/siderolabs",
      name: "kubelet",
      version: `v${version}`,
    }));
    return registry(url, [...charts, ...kubelets], request.headers.authorization);
  }
  const inRepository = charts.filter(({ repository }) => url.startsWith(`${repository}/`));
  const file = url.slice(url.lastIndexOf("/") + 1);
  if (file === "index.yaml" && inRepository.length > 0) return { status: 200, body: index(inRepository) };
  const chart = inRepository.find((each) => file === fileOf(each));
  return chart ? { status: 200, body: packChart(chart.name, chart.version, chart.files) } : { status: 404 };
}

interface PublishedChart {
  repository: string;
  name: string;
  version: string;
  files?: Record<string, string>;
}

function publishedCharts(releases: readonly Release[]): PublishedChart[] {
  return chartSources().flatMap((source) => {
    const { chart, valueKeys } = source;
    if (!chart) return [];
    const { repository, name } = chart;
    const { isTested = (version: string) => defaultVersions(source, releases).includes(version) } = source;
    // The program only reads the values of other versions. In the lab, they have the top-level keys of the tested one.
    const files = valueKeys && { "values.yaml": valueKeys.map((key) => `${key}: {}\n`).join("") };
    // A request to the mirror does not contain the scheme.
    const url = repository.replace(/^http:/, "https:").replace(/\/$/, "");
    return versionsOf(source, releases).map((version) => ({
      repository: url,
      name,
      version,
      ...(isTested(version) ? {} : { files }),
    }));
  });
}

function fileOf({ name, version }: PublishedChart): string {
  return `${name}-${version}.tgz`;
}

function index(charts: readonly PublishedChart[]): string {
  const entries: Record<string, object[]> = {};
  for (const chart of charts) {
    const { name, version } = chart;
    entries[name] = [...(entries[name] ?? []), { apiVersion: "v2", name, urls: [fileOf(chart)], version }];
  }
  return stringify({ apiVersion: "v1", entries }, { indentSeq: false });
}

/** Registries require a token even for public content. Source: distribution.github.io/distribution/spec/auth/token. */
function registry(url: string, charts: readonly PublishedChart[], authorization: string | undefined): Response {
  const { host, pathname } = new URL(url);
  if (pathname === "/token") return { status: 200, body: JSON.stringify({ token }) };
  if (authorization !== `Bearer ${token}`) {
    const challenge = `Bearer realm="https://${host}/token",service="${host}",scope="repository:charts:pull"`;
    return { status: 401, headers: { "www-authenticate": challenge } };
  }
  const [, path, kind, tag] = /^\/v2\/(.+)\/(manifests|blobs|tags)\/(.+)$/.exec(pathname) ?? [];
  // Docker Hub serves docker.io images at registry-1.docker.io.
  const references = [host, host.replace(/^registry-1\./, "")].map((each) => `oci://${each}/${path}`);
  const versions = charts.filter(({ repository, name }) => references.includes(`${repository}/${name}`));
  const tags = versions.map(({ version }) => version.replace("+", "_"));
  if (kind === "tags" && tags.length > 0) return { status: 200, body: JSON.stringify({ name: path, tags }) };
  const found = versions
    .map(({ name, version, files }) => {
      const archive = packChart(name, version, files);
      return { version, archive, digest: `sha256:${sha256(archive)}` };
    })
    .find(({ version, digest }) => tag === (kind === "blobs" ? digest : version.replace("+", "_")));
  if (!found) return { status: 404 };
  if (kind === "blobs") return { status: 200, body: found.archive };
  const mediaType = "application/vnd.cncf.helm.chart.content.v1.tar+gzip";
  return { status: 200, body: JSON.stringify({ layers: [{ mediaType, digest: found.digest }] }) };
}
