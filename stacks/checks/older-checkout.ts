/** Refuses a run that would undo a newer commit of the site, or the work of a newer Orrery. */
import { readFileSync } from "node:fs";
import semver from "semver";
import { printable } from "../../config/printable.ts";
import {
  type Checkout,
  describeCommit,
  rollBackTargets,
  rollBackVariable,
  type SiteCommit,
  shortId,
} from "../../facts/checkout.ts";
import { decided } from "../../facts/guards.ts";
import { allowed, refused, type Verdict } from "../../facts/verdict.ts";
import { GitHistory, type Inclusion } from "../read/git-history.ts";

export const ownVersion: string = JSON.parse(
  readFileSync(new URL("../../package.json", import.meta.url), "utf8"),
).version;

export interface CheckoutComparison {
  own: Checkout;
  verdicts: Verdict[];
  warnings: string[];
}

interface ComparisonOptions {
  /**
   * Whether the run is a recovery. A checkout that lacks the deployed commit then only causes a warning, because that
   * commit may have been lost too.
   * @default false
   */
  isRecovery?: boolean;
  /** @default that of this process */
  env?: NodeJS.ProcessEnv;
}

/** @param site folder with the user's stack files */
export async function compareCheckout(
  stack: string,
  site: string,
  stored: Checkout | undefined,
  { isRecovery = false, env = process.env }: ComparisonOptions = {},
): Promise<CheckoutComparison> {
  const history = new GitHistory(site);
  const head = await history.head();
  const inclusion = head && stored?.commit && (await history.includes(head, stored.commit));
  const isDowngrade = stored !== undefined && semver.lt(ownVersion, stored.version);
  const isBehind = head !== undefined && inclusion === "no" && !isRecovery;

  const targets = rollBackTargets(env);
  const needed = [isBehind && shortId(head), isDowngrade && ownVersion].filter(Boolean).join(",");
  const verdictOn = (problem: string, remedy: string, isWanted: boolean): Verdict =>
    isWanted
      ? { kind: "overridden", setting: rollBackVariable, text: `${problem}; ${rollBackVariable} allows that` }
      : refused(`${problem}; ${remedy}. To go back on purpose, set ${rollBackVariable}=${needed}`);
  const origin = stored?.commit && printable(`stack ${stack} was deployed from ${describeCommit(stored.commit)}`);
  const ofCommit = isBehind
    ? verdictOn(
        `${origin}, and this checkout is behind it`,
        "run `git pull`, or merge the branch with that commit",
        targets.some((target) => target.length >= 7 && head.id.startsWith(target)),
      )
    : allowed;
  const ofVersion = isDowngrade
    ? verdictOn(
        `stack ${stack} was deployed with Orrery ${stored.version}, and this is the older ${ownVersion}`,
        "update the checkout, and run `npm ci`",
        targets.includes(ownVersion),
      )
    : allowed;

  const gitProblem = !head && stored?.commit ? await history.problem() : undefined;
  // If Git fails, keep the stored commit. Otherwise, later runs would have nothing to compare their checkout with.
  const commit = gitProblem && stored?.commit ? { ...stored.commit, isDirty: true } : head;
  const doubt = stored?.commit && !isBehind && doubtAbout(stored.commit, head, inclusion, gitProblem);
  return {
    own: { version: ownVersion, ...(commit && { commit }) },
    verdicts: [decided("older-commit", ofCommit), decided("older-orrery", ofVersion)],
    warnings: doubt ? [`${origin}, ${printable(doubt)}`] : [],
  };
}

/** Returns why a checkout that is not refused can still undo deployed work. */
function doubtAbout(
  deployed: SiteCommit,
  head?: SiteCommit,
  inclusion?: Inclusion,
  gitProblem?: string,
): string | undefined {
  const unknown = "so Orrery cannot tell whether these files are older";
  if (gitProblem) return `but Git cannot read this repository, ${unknown}: ${gitProblem}`;
  if (!head) return `but Git finds no commit of the site in this folder, ${unknown}`;
  if (inclusion !== "yes")
    return "which is not in the history of this checkout; unless a squashed commit has its changes, a deployment undoes them";
  const lacksChanges = deployed.isDirty && !head.isDirty && head.tree === deployed.tree;
  return lacksChanges
    ? "with uncommitted changes that this checkout does not have; a deployment undoes them"
    : undefined;
}
