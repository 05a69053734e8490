// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";

/**
 * Returns whether a version is in a range, in the format of charts: `>= 1.25.0-0`, `^1.20.0-0 || ~1.30`, `>=1.22.0-0
 * <1.34.0-0`. Unlike npm, Helm also supports commas and `!=`.
 */
export function inRange(version: string, range: string): boolean {
  const satisfies = (terms: string) => semver.satisfies(semver.coerce(version) ?? version, terms);
  const exclusion = /!=\s*(\S+)/g;
  return range
    .replaceAll(",", " ")
    .split("||")
    .some((terms) => {
      const isExcluded = [...terms.matchAll(exclusion)].some(([, other = ""]) => satisfies(other));
      return !isExcluded && satisfies(terms.replaceAll(exclusion, ""));
    });
}
