/** Reads the published versions of Talos, Kubernetes and charts. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { parse } from "yaml";
import { z } from "zod";
import { archivePath, type Chart, filesIn } from "../../addons/charts/archive.ts";
import {
  downloadFromRegistry,
  type Listed,
  listedVersion,
  registryUrl,
  versionsIn,
} from "../../addons/charts/repository.ts";
import { spelledLike } from "../../addons/versions/chart-version.ts";
import { plainVersion } from "../../config/addons.ts";
import type { Release } from "../../config/shared.ts";
import { download, type Route, request, Unavailable } from "../../util/download.ts";
import { allPages, readJson } from "../../util/pages.ts";
import { listTags } from "../../util/registry.ts";

const githubReleases = z.array(
  z.object({ tag_name: z.string(), prerelease: z.boolean(), assets: z.array(z.object({ name: z.string() })) }),
);

type Source = Omit<Chart, "version">;

/** Reads each source once. All methods throw if the source does not return its whole list. */
export class VersionSources {
  private readonly started = new Map<string, Promise<unknown>>();
  private readonly charts: Route;
  private readonly images: Route;

  /** @param deadline ends all requests. @default each one has a minute */
  constructor(deadline?: AbortSignal) {
    this.charts = { mirror: "ORRERY_CHART_MIRROR", timeoutMs: 60_000, stopsAtLimit: true, deadline };
    this.images = { ...this.charts, mirror: "ORRERY_IMAGE_MIRROR" };
  }

  /** The list has one page, without versions that are marked as broken. Source: siderolabs/image-factory, docs/api.md. */
  async talos({ image }: Release): Promise<string[]> {
    const url = new URL("/versions", image.source === "factory" ? image.url : "https://factory.talos.dev").href;
    const body = await this.once(url, () => download(url, {}, this.images));
    return readJson(url, body, (json) => z.array(z.string()).parse(json));
  }

  /** Nodes can only run a version once Talos has a kubelet image for it. */
  async kubernetes(): Promise<string[]> {
    const url = "https://ghcr.io/v2/siderolabs/kubelet";
    return (await this.once(url, () => listTags(url, this.charts))).map(plainVersion);
  }

  async chart(source: Source): Promise<string[]> {
    const { repository, name, manifests } = source;
    if (manifests)
      return this.once(`${repository} ${manifests.file}`, () => releasesWith(repository, manifests.file, this.charts));
    if (!repository.startsWith("oci://")) return (await this.index(source)).map(({ version }) => version);
    const url = registryUrl(`${repository}/${name}`);
    return (await this.once(url, () => listTags(url, this.charts))).map((tag) => tag.replace("_", "+"));
  }

  /**
   * Returns the Kubernetes versions on which Helm installs a chart; undefined for all.
   * @param project has archives, which save requests: Docker Hub counts each manifest as a pull
   */
  kubeVersion(chart: Chart, project: string): Promise<string | undefined> {
    const { repository, name, version, manifests, local } = chart;
    return this.once(`${repository} ${name} ${version}`, async () => {
      if (manifests) return undefined;
      if (local) return kubeVersionIn(Buffer.from(local.files["Chart.yaml"] ?? "", "base64").toString());
      const path = join(project, archivePath(chart));
      const missing = new Unavailable(`${repository} has no chart ${name} ${version}`);
      if (!existsSync(path) && !repository.startsWith("oci://")) {
        const entry = listedVersion(await this.index(chart), version);
        if (!entry) throw missing;
        return entry.kubeVersion?.toString();
      }
      const archive = existsSync(path) ? readFileSync(path) : await downloadFromRegistry(chart, this.charts);
      const [about] = filesIn(archive, /^[^/]+\/Chart\.yaml$/);
      if (about === undefined) throw missing;
      return kubeVersionIn(about);
    });
  }

  private index({ repository, name }: Source): Promise<Listed[]> {
    const url = repository.replace(/\/?$/, "/index.yaml");
    return this.once(`${url} ${name}`, async () => {
      const index = await this.once(url, () => download(url, {}, this.charts));
      try {
        return versionsIn(index.toString("utf8"), name);
      } catch {
        throw new Unavailable(`${url}: the response is not an index of charts`);
      }
    });
  }

  private once<T>(key: string, read: () => Promise<T>): Promise<T> {
    if (!this.started.has(key)) this.started.set(key, read());
    return this.started.get(key) as Promise<T>;
  }
}

/**
 * Returns the newer versions without pre-releases, the newest first.
 * @throws Unavailable if the list ends before the current version, as that of a stale mirror does
 */
export function newerThan(current: string, published: readonly string[]): string[] {
  const known = published.filter((version) => semver.valid(version, true) && semver.gte(version, current, true));
  if (known.length === 0) throw new Unavailable(`its source lists neither ${current} nor a newer version`);
  const newer = known
    .filter((version) => !semver.prerelease(version, true) && semver.gt(version, current, true))
    // Some registries have each tag with and without a v.
    .map((version) => (known.includes(spelledLike(current, version)) ? spelledLike(current, version) : version));
  return semver.rsort([...new Set(newer)], true);
}

/** A page has up to 100 releases, and GitHub allows 60 requests an hour without a login. */
function releasesWith(repository: string, file: string, route: Route): Promise<string[]> {
  const { hostname, pathname } = new URL(repository);
  if (hostname !== "github.com") throw new Unavailable(`cannot list the versions of ${repository}`);
  return allPages(
    `https://api.github.com/repos${pathname}/releases?per_page=100`,
    (url) => request(url, { accept: "application/vnd.github+json" }, route),
    (json) => ({
      items: githubReleases
        .parse(json)
        .filter(({ prerelease, assets }) => !prerelease && assets.some(({ name }) => name === file))
        .map(({ tag_name }) => plainVersion(tag_name)),
    }),
  );
}

function kubeVersionIn(about: string): string | undefined {
  return (parse(about, { schema: "failsafe" }) as { kubeVersion?: string } | null)?.kubeVersion;
}
