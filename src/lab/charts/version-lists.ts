/** Lists of published versions. The lab invents none, because `outdated --lab` edits the real stack files. */
import { plainVersion } from "../../config/addons.ts";
import { knownPatches } from "../../config/compatibility.ts";
import type { Release } from "../../config/index.ts";
import { chartSources, versionsOf } from "../kubernetes/charts.ts";

/** Returns the response of an Image Factory or of GitHub's API; undefined for other URLs. */
export function versionList(url: string, releases: readonly Release[]): unknown[] | undefined {
  const { pathname } = new URL(url);
  if (pathname === "/versions") return systemVersions("talos", releases);
  const [, project] = /^\/repos\/(.+)\/releases$/.exec(pathname) ?? [];
  const source = chartSources().find(({ chart }) => chart?.repository === `https://github.com/${project}`);
  const assets = [{ name: source?.chart?.manifests?.file }];
  return (
    source &&
    versionsOf(source, releases).map((version) => ({
      tag_name: `v${plainVersion(version)}`,
      prerelease: false,
      assets,
    }))
  );
}

export function systemVersions(part: "talos" | "kubernetes", releases: readonly Release[]): string[] {
  return [...new Set([...knownPatches(part), ...releases.map((release) => release[part])])];
}
