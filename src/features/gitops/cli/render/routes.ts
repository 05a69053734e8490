/** Decides with which URLs and settings Git tries to reach the repository of a cluster. */
import { repositoryName } from "../../../../model/repository-name.ts";
import { pathOf, remotesFor, type Setting, type SiteGit, type SiteUrl } from "./site-git.ts";

export interface Route {
  url: string;
  /** @default only the user's global settings apply */
  site?: Pick<SiteGit, "top" | "settings">;
  /** Whether Git can ask for a password. @default false */
  asks?: boolean;
  /** @default none */
  tokenVariable?: string;
  /** Whether Git must stay on this machine, whatever the user's settings rewrite. @default false */
  isLocal?: boolean;
}

/** The first route that works is used. */
export type Routes = Record<"read" | "push", Route[]>;

export const tokenVariable = "ORRERY_GIT_TOKEN";

/**
 * Returns the name of the environment variable with the token for a repository. `GITHUB_TOKEN` is only used for the
 * job's own repository, so that it is never sent to another server.
 */
export function tokenVariableFor(repository: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  if (env[tokenVariable]) return tokenVariable;
  const isOwn = repository === repositoryName(`${env.GITHUB_SERVER_URL}/${env.GITHUB_REPOSITORY}`);
  return isOwn && env.GITHUB_TOKEN ? "GITHUB_TOKEN" : undefined;
}

/** @param url that the cluster reads */
export async function routesTo(url: string, site: SiteGit | undefined): Promise<Routes> {
  const name = repositoryName(url);
  const lab = process.env.ORRERY_LAB_REPOSITORIES;
  if (lab) {
    // A run in the lab must never reach the real repository.
    const { Repositories } = await import("../../../../lab/git/repositories.ts");
    return always({ url: new Repositories(lab).create(url), isLocal: true });
  }
  const token = tokenVariableFor(name);
  // SSH cannot use a token. The site's settings do not apply, because a header of a job's checkout would override it.
  if (token) return always({ url: /^(ssh:|git@)/.test(url) ? `https://${name}.git` : url, tokenVariable: token });
  if (!site) return always({ url, asks: true });

  // Git has already rewritten the URLs of remotes.
  const asUser = (own: string): Route => ({ url: own, site: without(site, isRewrite), asks: true });
  const { reads, pushes, uncertain, hasFork } = ownUrls(name, site);
  // The cluster's URL is often public, so reading it needs no key.
  if (pushes.length + uncertain.length > 0)
    return { read: [{ url }, ...reads.map(asUser)], push: [...pushes.map(asUser), { url }, ...uncertain.map(asUser)] };
  const isOmitted = (each: Setting): boolean =>
    isLoginForAnyHost(each) || (hasFork && each.key.endsWith(".pushinsteadof"));
  const last = { url, site: without(site, isOmitted), asks: true };
  return always({ url }, ...siblingUrls(url, site).map(asUser), last);
}

function always(...routes: Route[]): Routes {
  return { read: routes, push: routes };
}

interface OwnUrls {
  reads: string[];
  pushes: string[];
  /** Push URLs with another host or form of path. They can be another way to the repository, or a mirror. */
  uncertain: string[];
  hasFork: boolean;
}

/** Returns the URLs that the site's remotes have for a repository, without those of forks. */
function ownUrls(name: string, site: SiteGit): OwnUrls {
  // The first name is the one before Git's rewrites.
  const isSame = ({ names }: SiteUrl): boolean => names.slice(1).includes(name);
  const formOf = (each: string): string => each.replace(/\/[^/]+/g, "/");
  const isFork = (each: SiteUrl): boolean => !isSame(each) && each.names.slice(1).map(formOf).includes(formOf(name));
  const remotes = remotesFor(name, site);
  const all = remotes.flatMap((each) => each.pushes).filter(({ names }) => names.map(pathOf).includes(pathOf(name)));
  const pushes = all.filter(isSame).map(({ url }) => url);
  const uncertain =
    pushes.length > 0
      ? []
      : all
          .filter((each) => !isFork(each))
          .slice(0, 1)
          .map(({ url }) => url);
  const fetches = remotes.flatMap(({ fetch }) => (fetch.names.includes(name) ? fetch.url : []));
  return { reads: [...new Set([...fetches, ...pushes, ...uncertain])], pushes, uncertain, hasFork: all.some(isFork) };
}

/** Returns the URL of a separate repository in the form in which the site pushes to the same server. */
function siblingUrls(url: string, { remotes }: SiteGit): string[] {
  const server = /^(\w+:\/\/[^/]+\/|[^/:]+:)/;
  const [host] = repositoryName(url).split("/");
  const sibling = remotes.flatMap(({ pushes }) => pushes).find(({ names }) => names.at(-1)?.startsWith(`${host}/`));
  const start = server.exec(sibling?.url ?? "")?.[0];
  return start ? [start + url.replace(server, "")] : [];
}

function without({ top, settings }: SiteGit, isOmitted: (setting: Setting) => boolean): Route["site"] {
  return { top, settings: settings.filter((setting) => !isOmitted(setting)) };
}

function isRewrite({ key }: Setting): boolean {
  return key.startsWith("url.");
}

/** Such a setting names no URL, but is only meant for the site's own server. */
function isLoginForAnyHost({ key, isLocal }: Setting): boolean {
  return isLocal && /^(credential\.\w+|http\.extraheader)$/.test(key);
}
