/** Refuses a run that would undo deployed changes of the user's stack files and code, or the work of a newer Orrery. */
import { readFileSync } from "node:fs";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { printable } from "../../../config/printable.ts";
import { type Checkout, describeCommit, rollBackTargets, rollBackVariable, shortId } from "../../../model/checkout.ts";
import { concludeOne, type Finding, finding } from "../../../model/findings.ts";
import type { Verdict } from "../../../model/verdict.ts";
import { GitHistory } from "../../read/git-history.ts";
import { compareSite } from "./compare-site.ts";

export const ownVersion: string = JSON.parse(
  readFileSync(new URL("../../../../package.json", import.meta.url), "utf8"),
).version;

export interface CheckoutComparison {
  own: Checkout;
  verdicts: Verdict[];
  warnings: string[];
  /**
   * Whether `up` must store this checkout's file hashes, because until then, other clones with the same files could be
   * refused as older.
   */
  needsRecord: boolean;
}

interface ComparisonOptions {
  /**
   * Whether the run is a recovery. A checkout that lacks deployed changes then only causes a warning, because the
   * checkout that had those changes may be lost too. @default false
   */
  isRecovery?: boolean;
  /** Environment variables. @default those of this process */
  env?: NodeJS.ProcessEnv;
  /** The checkout at the start of the run. @default as it is now */
  git?: GitHistory;
}

/** @param site folder with the user's stack files */
export async function compareCheckout(
  stack: string,
  site: string,
  stored: Checkout | undefined,
  { isRecovery = false, env = process.env, git = new GitHistory(site) }: ComparisonOptions = {},
): Promise<CheckoutComparison> {
  const { record, lacking = [], doubt, needsRecord = false } = await compareSite(stack, git, stored, env);
  const head = record.commit;
  const isDowngrade = stored !== undefined && semver.lt(ownVersion, stored.version);
  const isBehind = head !== undefined && lacking.length > 0 && !isRecovery;

  const targets = rollBackTargets(env);
  const needed = [isBehind && shortId(head), isDowngrade && ownVersion].filter(Boolean).join(",");
  const findingsOn = (problem: string, hint: string, isWanted: boolean): Finding[] => [
    isWanted
      ? finding.warning(`${problem}; ${rollBackVariable} allows that`, { allowedBy: rollBackVariable })
      : finding.refusal(`${problem}; ${hint}. To go back on purpose, set ${rollBackVariable}=${needed}`),
  ];
  const origin = stored?.commit && printable(`stack ${stack} was deployed from ${describeCommit(stored.commit)}`);
  const uncommitted = stored?.commit?.isDirty ? " with uncommitted changes" : "";
  const files = printable(lacking.slice(0, 3).join(", ")) + (lacking.length > 3 ? " and other files" : "");
  const again = stored?.content?.clone
    ? ". If they were edited again or abandoned, run `up` in the clone that has deployed them"
    : "";
  const ofCommit = isBehind
    ? findingsOn(
        `${origin}${uncommitted}, and this checkout is behind it`,
        `run \`git pull\` to get the deployed changes of ${files}, or have them committed and merged first${again}`,
        targets.some((target) => target.length >= 7 && head.id.startsWith(target)),
      )
    : [];
  const ofVersion = isDowngrade
    ? findingsOn(
        `stack ${stack} was deployed with Orrery ${stored.version}, and this is the older ${ownVersion}`,
        "update the checkout, and run `npm ci`",
        targets.includes(ownVersion),
      )
    : [];

  const warning = lacking.length > 0 ? `and this checkout undoes the deployed changes of ${files}` : doubt;
  return {
    own: { version: ownVersion, ...record },
    verdicts: [concludeOne("older-commit", ofCommit), concludeOne("older-orrery", ofVersion)],
    warnings: origin && warning && !isBehind ? [`${origin}${uncommitted}, ${printable(warning)}`] : [],
    needsRecord,
  };
}
