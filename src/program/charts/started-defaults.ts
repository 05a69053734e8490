/**
 * Keeps new `defaults` (a numbered set of chart and image versions) and `imageTags` once their rollout has begun, even
 * if the cluster then has to wait for its staging cluster again.
 */
import { isDeepStrictEqual } from "node:util";
import { withoutUndefined } from "../../addons/merge.ts";
import { type Defaults, oldestDefaults } from "../../config/defaults.ts";
import type { Release } from "../../config/index.ts";
import { type DefaultsFacts, defaultsOf } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";

type StartedDefaults = Pick<Release, "defaults" | "imageTags">;

/**
 * Returns the `defaults` and `imageTags` that this `up` begins to deploy, if they are new. `PlatformAddons` stores them
 * in its outputs, because the stack output `release` only gets them after a successful `up`.
 * @param ofSite the site's defaults, which a first `up` does not need to store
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
  return resources.outputsOf(types.platformAddons)?.startedDefaults ?? {};
}

/**
 * Adds the `defaults` and `imageTags` whose rollout has begun to the release that a waiting cluster keeps, unless the
 * user has reverted them in the `next` release.
 */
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
