/**
 * Caches the chart checks from the preview of `orrery up` for its update. They contain secrets, so they stay in memory.
 */
import { isDeepStrictEqual } from "node:util";
import { observe } from "../../../model/observation.ts";
import type { ChangedRelease } from "../../charts/changed-releases.ts";
import type { ReleaseCheck, ReleaseContext } from "./release-check.ts";

/** Limits how old a reused server-side dry run can be, for example after the user was slow to confirm. */
const longestAgeMs = 5 * 60_000;

export class CheckMemory {
  private readonly entries = new Map<string, { inputs: unknown; timeMs: number; renew: ReleaseCheck["renew"] }>();

  /** Reuses the rendering and dry run of a recent, clean check with the same inputs, or else calls `check`. */
  async checked(
    release: ChangedRelease,
    context: ReleaseContext,
    check: (release: ChangedRelease, context: ReleaseContext) => Promise<ReleaseCheck>,
  ): Promise<ReleaseCheck> {
    const [key, inputs] = [`${release.cluster}/${release.name}`, [release, context.secrets, context.allowDataLoss]];
    const earlier = this.entries.get(key);
    if (earlier && Date.now() - earlier.timeMs < longestAgeMs && isDeepStrictEqual(earlier.inputs, inputs)) {
      // If renewing fails, fall through to the full check, which reports why the cluster does not answer.
      const renewed = await observe(async () => earlier.renew?.(context));
      if (renewed.isKnown && renewed.value) return renewed.value;
    }
    const { renew, ...result } = await check(release, context);
    this.entries.set(key, { inputs, timeMs: Date.now(), renew });
    return result;
  }

  clear(): void {
    this.entries.clear();
  }
}
