/** Reads the settings and the remotes that the user's own `git push` has in the site. */

import { observe } from "../../../../model/observation.ts";
import { repositoryName } from "../../../../model/repository-name.ts";
import { gitInSite, hasRepository } from "../../../../util/git.ts";
import { run } from "../../../../util/run-tool.ts";

export interface Setting {
  key: string;
  value: string;
  /** True if the site's repository sets it, and not the user's or the system's configuration. */
  isLocal: boolean;
}

export interface SiteUrl {
  /** After Git's rewrites. It can contain a password. */
  url: string;
  /** Host and path. An alias of SSH has a second name, with the real host. */
  names: string[];
}

export interface SiteRemote {
  name: string;
  fetch: SiteUrl;
  pushes: SiteUrl[];
}

export interface SiteGit {
  /** Top of the work tree, where relative paths in the settings begin. */
  top: string;
  /** In Git's order, with those of included files. */
  settings: Setting[];
  /** `origin` is the first. */
  remotes: SiteRemote[];
}

/** Settings for the connection, the author and the signature. The others only fit the site's own repository. */
const portable =
  /^((credential|http|url|ssh|protocol|user|author|committer|gpg)\.|core\.(sshcommand|askpass)$|commit\.gpgsign$)/;

/** Returns undefined if the folder is not in a repository that Git can read. */
export async function readSiteGit(folder: string): Promise<SiteGit | undefined> {
  if (!hasRepository(folder)) return undefined;
  const [top, config, listed] = await Promise.all([
    gitInSite(folder, ["rev-parse", "--show-toplevel"]),
    gitInSite(folder, ["config", "--list", "--show-scope", "-z"]),
    gitInSite(folder, ["remote", "--verbose"]),
  ]);
  if (top.code !== 0 || config.code !== 0) return undefined;
  const all = [...config.stdout.matchAll(/(\w+)\0([^\0\n]+)(?:\n([^\0]*))?\0/g)].map(
    ([, scope, key = "", value = "true"]) => ({ key, value, isLocal: scope === "local" || scope === "worktree" }),
  );
  return {
    top: top.stdout.trim(),
    settings: all.filter(({ key, isLocal }) => (isLocal ? portable.test(key) : !/^include(if)?\./.test(key))),
    remotes: await remotesIn(listed.stdout, all, top.stdout.trim()),
  };
}

async function remotesIn(listed: string, settings: Setting[], top: string): Promise<SiteRemote[]> {
  const valuesOf = (wanted: string): string[] => settings.flatMap(({ key, value }) => (key === wanted ? value : []));
  const ssh = process.env.GIT_SSH_COMMAND || valuesOf("core.sshcommand").at(-1) || "ssh";
  const describe = async (url: string, written: string = url): Promise<SiteUrl> => ({
    url,
    names: [repositoryName(written), repositoryName(url), ...(await namesBehindAlias(url, ssh, top))],
  });
  const lines = [...listed.matchAll(/^(\S+)\t(.+) \((fetch|push)\)/gm)];
  const names = [...new Set(lines.map(([, name = ""]) => name))];
  names.sort((a, b) => Number(b === "origin") - Number(a === "origin"));
  return Promise.all(
    names.map(async (name) => {
      const [fetch = "", ...pushes] = lines.flatMap(([, remote, url = ""]) => (remote === name ? url : []));
      const [urls, pushUrls] = [valuesOf(`remote.${name}.url`), valuesOf(`remote.${name}.pushurl`)];
      // If `pushInsteadOf` only rewrites some of several URLs, Git omits the others.
      const written = [pushUrls, urls].find(({ length }) => length === pushes.length) ?? [];
      return {
        name,
        fetch: await describe(fetch, urls[0]),
        pushes: await Promise.all(pushes.map((url, index) => describe(url, written[index]))),
      };
    }),
  );
}

/** `ssh -G` prints the configuration for a host, and does not connect. */
async function namesBehindAlias(url: string, ssh: string, cwd: string): Promise<string[]> {
  const [, alias] = /^ssh:\/\/(?:[^@/]+@)?(\w[^/:]*)/.exec(url) ?? /^(?:[^@/]+@)?(\w[^/:]*):(?!\/\/|:)/.exec(url) ?? [];
  if (!alias) return [];
  const options = { cwd, timeoutSeconds: 10, isDetached: true };
  const answer = await observe(() => run("sh", ["-c", `${ssh} -G "$0"`, alias], options));
  const host = /^hostname (\S+)/m.exec(answer.isKnown ? answer.value.stdout : "")?.[1] ?? alias;
  // GitHub and GitLab also serve SSH on port 443 of such a host.
  return [host, host.replace(/^(alt)?ssh\./, "")].map((each) => `${each}/${pathOf(repositoryName(url))}`);
}

/** Returns the name of a repository without its host. */
export function pathOf(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}

/** Returns the remotes with which the site fetches from a repository, or pushes to it. */
export function remotesFor(repository: string, site: SiteGit | undefined): SiteRemote[] {
  return (site?.remotes ?? []).filter(({ fetch, pushes }) =>
    [fetch, ...pushes].some(({ names }) => names.includes(repository)),
  );
}
