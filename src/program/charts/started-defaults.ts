/** Keeps new defaults and images once their rollout has begun, even if the release then has to wait again. */
import { isDeepStrictEqual } from "node:util";
import { withoutUndefined } from "../../addons/merge.ts";
import { type Defaults, oldestDefaults } from "../../config/defaults.ts";
import type { Release } from "../../config/index.ts";
import { type DefaultsFacts, defaultsOf } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";

type StartedDefaults = Pick<Release, "defaults" | "imageTags">;

/**
 * Returns what this `up` begins to deploy. The output `release` only has it after a successful one.
 * @param ofSite the defaults that a first `up` does not need to record
 */
export function startedDefaults(
  facts: DefaultsFacts,
  { release }: Deployed,
  ofSite: Defaults = oldestDefaults,
): StartedDefaults | undefined {
  const { defaults, imageTags } = facts.release;
  if (!release) return defaults || defaultsOf(facts) === ofSite ? undefined : { defaults: defaultsOf(facts) };
  if (isDeepStrictEqual([defaults, imageTags], [release.defaults, release.imageTags])) return undefined;
  return withoutUndefined({ defaults, imageTags });
}

export function startedIn({ resources }: Deployed): StartedDefaults {
  const platform = resources?.().findLast(({ type }) => type === types.platformAddons);
  return platform?.outputs.startedDefaults ?? {};
}

/** Returns the release that a cluster keeps, with what it has begun to deploy, unless the next release reverts that. */
export function withStarted<T extends StartedDefaults>(current: T, started: StartedDefaults, next: Release): T {
  const tags = Object.entries(next.imageTags ?? {}).flatMap(([name, tag]) => {
    const [before, begun] = [current, started].map(({ imageTags }) => Object(imageTags)[name]);
    return begun && tag !== before ? [[name, begun]] : [];
  });
  return {
    ...current,
    ...(started.defaults && next.defaults !== current.defaults && { defaults: started.defaults }),
    ...(tags.length > 0 && { imageTags: { ...current.imageTags, ...Object.fromEntries(tags) } }),
  };
}
