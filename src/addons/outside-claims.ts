/**
 * Describes the things that an add-on owns outside its cluster, such as DNS records or Git folders. These claims are
 * compared to find clusters that would interfere with each other.
 */
import { posix } from "node:path";
import type { Decision } from "../model/decisions.ts";
import type { ClusterFacts } from "../model/facts.ts";
import { repositoryName } from "../model/repository-name.ts";

/** The facts that follow from a stack file without planning it. */
export type ClaimFacts = Pick<ClusterFacts, "name" | "domain" | "siteId">;

/** Two claims collide if they share a `system`, a part and an `owner`, and at least one of them has `harm`. */
export interface OutsideClaim {
  /** Identifies the system in the whole site: `dns cloudflare`. */
  system: string;
  /** Paths in the system, each with everything below it: `net/example`. An empty path is the whole system. */
  parts: readonly string[];
  /** @default none */
  excludedParts?: readonly string[];
  /**
   * ID with which the add-on marks its entries, such as the TXT owner of DNS records.
   * @default it treats all entries as its own
   */
  owner?: string;
  /**
   * Returns what the add-on does to other clusters, without a subject: `deletes the records of luna`.
   * @default clusters can share these parts
   */
  harm?: (others: string) => string;
  /**
   * Returns an edit of this cluster's stack file that ends the collision without a loss. Paths are below
   * `addons.<name>`.
   * @param isNew whether the add-on is known not to run yet
   * @returns undefined if the other cluster must change
   */
  fix: (isNew: boolean) => Decision["fix"] | undefined;
}

/**
 * Returns an ID for the server of a URL. A Service's name means another server in each cluster, so its ID includes the
 * cluster.
 */
export function serverOf(url: string, cluster: string): string {
  const { host, hostname } = new URL(url);
  return /\.svc(\.|$)/.test(hostname) ? `${host} in ${cluster}` : host;
}

interface GitFolders {
  url: string;
  branch: string;
  /** The folders that Argo CD or Flux applies, by their settings below `repository`. */
  read: Record<string, { folder: string | undefined; usual: string }>;
  /** The folders into which `render` must write this cluster's add-ons. */
  written: readonly string[];
}

/**
 * Returns a cluster's claims on folders in Git. Several clusters can apply the same folder, unless it contains the
 * rendered add-ons of one of them.
 */
export function gitClaims({ url, branch, read, written }: GitFolders): OutsideClaim[] {
  const system = `git ${repositoryName(url)} ${/^(HEAD|main|master)$/.test(branch) ? "HEAD" : branch}`;
  const partOf = (folder: string): string => posix.resolve("/", folder).slice(1);
  const readers = Object.entries(read).flatMap(([setting, { folder, usual }]): OutsideClaim | [] => {
    if (folder === undefined) return [];
    const set = { [`settings.repository.${setting}`]: usual };
    const note = "first copy this cluster's files there: docs/gitops.md#move-to-another-repository-branch-or-directory";
    const isUsual = partOf(folder) === usual;
    return {
      system,
      parts: [partOf(folder)],
      fix: (isNew) => (isUsual ? undefined : { set, ...(!isNew && { note }) }),
    };
  });
  const writers = written.map(
    (folder): OutsideClaim => ({
      system,
      parts: [partOf(folder)],
      harm: (others) => `gets its add-ons from ${partOf(folder)} in Git, which is also applied to ${others}`,
      fix: (isNew) => readers.find(({ parts: [part] }) => partOf(folder).startsWith(`${part}/`))?.fix(isNew),
    }),
  );
  return [...writers, ...readers];
}
