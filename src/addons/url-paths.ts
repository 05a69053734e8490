/** Checks the paths of URLs in settings. A proxy can serve an API at any path, so most results are only warnings. */
import { describe, type Problem, problemIf } from "../config/problems.ts";

/**
 * Returns the path of a URL as it is written. `new URL` is not used, because it adds a slash, and cannot read
 * `git@host:path`.
 */
function pathIn(url: string): string {
  return url.replace(/^([a-z][\w+]*:\/\/[^/?#]*|git@[^:/]*:?)/i, "").replace(/[?#].*/s, "");
}

/**
 * Warns of a URL that only names a server, or that ends before the path of the API.
 * @param example of a path
 * @param incomplete matches the paths that are known not to be the API. @default none
 */
export function missingPathWarnings(
  setting: string,
  url: string | undefined,
  example: string,
  incomplete?: RegExp,
): string[] {
  const path = pathIn(url ?? "").replace(/\/+$/, "");
  if (url === undefined || (path !== "" && !incomplete?.test(path))) return [];
  const message = path === "" ? "has no path" : "lacks the path of the API";
  return [describe({ path: `settings.${setting}`, value: url, message, allowed: `a path such as ${example}` })];
}

/** Warns of a Git URL without a repository. On the public hosts, its path has an owner and a name. */
export function repositoryPathWarnings(setting: string, url: string | undefined): string[] {
  const isPublic = /[/@](github\.com|gitlab\.com|bitbucket\.org|codeberg\.org)[:/]/i.test(url ?? "");
  // Matches the end of a web page's URL for a branch or a file. On GitHub it follows owner and name; GitLab's
  // repositories can have deeper paths, which end at `/-/`.
  const page = /[/@]github\.com[:/]/i.test(url ?? "")
    ? /(?<=^\/?[^/]+\/[^/]+)\/(tree|blob)\/.*$/
    : /\/-\/(tree|blob)\/.*$/;
  const ofPage = extraPathWarnings(setting, url, page);
  if (ofPage.length > 0) return ofPage;
  if (!isPublic || !/^\/?[^/]+\/*$/.test(pathIn(url ?? ""))) return missingPathWarnings(setting, url, "/clusters.git");
  const allowed = "a path such as /acme/clusters.git";
  return [describe({ path: `settings.${setting}`, value: url, message: "names no repository", allowed })];
}

/** Warns of a URL that ends with the path of a web interface, or with one that its client appends. */
export function extraPathWarnings(setting: string, url: string | undefined, extra: RegExp): string[] {
  const [found] = pathIn(url ?? "").match(extra) ?? [];
  if (found === undefined) return [];
  const message = "is not the base URL to which the client appends its paths";
  return [describe({ path: `settings.${setting}`, value: url, message, hint: `remove ${found}` })];
}

/** Reports a URL with a path, even a single slash, for a program that refuses to start with such a URL. */
export function forbiddenPathProblems(path: string, url: string, program: string): Problem[] {
  const message = `has a path, with which ${program} does not start`;
  return problemIf(pathIn(url) !== "", { path, value: url, message, hint: `remove ${pathIn(url)} from its end` });
}
