/** Names, packs and reads the archives of Helm charts. */
import { entriesSync } from "tar";
import { parse } from "yaml";
import { Unavailable } from "../../util/download.ts";
import { storedGzip } from "./stored-gzip.ts";

export interface Chart {
  /** `https://charts.example.net`, `oci://registry.example.net/charts` for a registry, or the project of `manifests`. */
  repository: string;
  name: string;
  version: string;
  /**
   * Manifests that a project on GitHub publishes instead of a chart: the file in its releases, and the folder with the
   * same objects in its Git repository. @default none: the repository has the chart
   */
  manifests?: { file: string; folder: string };
  /** Files of a chart from the site's folder, in base64, and their SHA-256. @default none: the chart is downloaded */
  local?: { files: Readonly<Record<string, string>>; hash: string };
}

/** Project folder for charts. Pulumi's state stores this path for each Helm release. */
export const chartsFolder = "vendor/charts";

/** Returns the name that `helm pull` gives an archive. A test ensures that it is unique in the catalogue. */
export function archiveFile({ name, version }: Chart): string {
  return `${name}-${version}.tgz`;
}

/**
 * Returns the archive's path for a Helm release. It is relative, so that it is the same on all machines.
 * The Kubernetes provider runs in the folder of `Pulumi.yaml` and does not download charts that are files:
 * pulumi v3.259.0, pkg/resource/plugin/provider_plugin.go; pulumi-kubernetes v4.32.0,
 * provider/pkg/provider/helm_release.go.
 */
export function archivePath(chart: Chart): string {
  // The path contains the hash, so that Pulumi upgrades the Helm release whenever a file of the chart changes.
  if (chart.local) return `.orrery/own-charts/${chart.local.hash.slice(0, 16)}/${archiveFile(chart)}`;
  return `${chartsFolder}/${archiveFile(chart)}`;
}

export function manifestsUrl({ repository, version, manifests }: Chart): string | undefined {
  return manifests && `${repository}/releases/download/v${version}/${manifests.file}`;
}

/**
 * Packs a chart with these files. The bytes must never change, because `vendor/charts/SHA256SUMS` has their hash; the
 * npm package `tar` is not used, because it writes different headers. Source: POSIX.1-2017, pax, "ustar Interchange
 * Format".
 */
export function packChart(
  name: string,
  version: string,
  files: Readonly<Record<string, string | Buffer>> = {},
): Buffer {
  const about = `apiVersion: v2\nname: ${name}\nversion: ${version}\n`;
  const blocks = Object.entries({ "Chart.yaml": about, ...files }).flatMap(([path, text]) => {
    const content = Buffer.from(text);
    return [headerOf(`${name}/${path}`, content.length), content, Buffer.alloc(-content.length & 511)];
  });
  return storedGzip(Buffer.concat([...blocks, Buffer.alloc(1024)]));
}

function headerOf(path: string, size: number): Buffer {
  const header = Buffer.alloc(512);
  const write = (at: number, text: string) => header.write(text, at);
  // The name field holds 100 bytes, so a longer path is split at a slash into a prefix and a name.
  const split = Buffer.byteLength(path) > 100 ? path.slice(0, 156).lastIndexOf("/") : -1;
  const [prefix, name] = [path.slice(0, Math.max(split, 0)), path.slice(split + 1)];
  if (Buffer.byteLength(name) > 100 || Buffer.byteLength(prefix) > 155) {
    throw new Unavailable(`cannot pack ${path}: its name is too long`);
  }
  write(0, name);
  write(345, prefix);
  write(100, "0000644\0");
  write(124, `${size.toString(8).padStart(11, "0")}\0`);
  write(136, "00000000000\0");
  // The checksum is computed with its own field filled with spaces.
  write(148, "        ");
  write(156, "0");
  write(257, "ustar\x0000");
  const sum = header.reduce((total, byte) => total + byte, 0);
  write(148, `${sum.toString(8).padStart(6, "0")}\0 `);
  return header;
}

export function readArchive(content: Buffer): { name: string; version: string } | undefined {
  const [text] = filesIn(content, /^[^/]+\/Chart\.yaml$/);
  const about: unknown = text === undefined ? undefined : parse(text);
  const { name, version } = (about ?? {}) as Record<string, unknown>;
  return typeof name === "string" ? { name, version: String(version ?? "") } : undefined;
}

/** Returns the texts of the files whose path matches; none if the content is not an archive. */
export function filesIn(archive: Buffer, path: RegExp): string[] {
  return entriesIn(archive, path).map(([, content]) => content.toString("utf8"));
}

/** Like {@link filesIn}, with the path and the bytes of each file. */
export function entriesIn(archive: Buffer, path: RegExp): [string, Buffer][] {
  try {
    const entries = entriesSync(archive, { strict: true, filter: (name) => path.test(name) });
    return Array.from(entries, (entry) => [entry.path, Buffer.from(entry.arrayBuffer())]);
  } catch {
    return [];
  }
}

/**
 * Returns whether Helm has anything to render. The empty charts that replace published ones in the lab, Orrery's
 * simulated site, have nothing.
 */
export function hasTemplates(archive: Buffer): boolean {
  return filesIn(archive, /^[^/]+\/(templates|crds|charts)\/./).length > 0;
}
