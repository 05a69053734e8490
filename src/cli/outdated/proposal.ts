/**
 * Finds the newest compatible versions for a site. It upgrades one version at a time, and keeps each change that the
 * plans of all clusters accept.
 */

import { plainVersion } from "../../config/addons.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import type { StackFiles } from "../../config/load.ts";
import { releaseSchema } from "../../config/shared.ts";
import { sharedProblems } from "../../config/shared-rules.ts";
import { messageOf } from "../../model/message.ts";
import { bestEffort } from "../../model/observation.ts";
import { kubernetesRefusal, limitRefusal, releaseRefusal, stepRefusal } from "./blockers.ts";
import { newerThan, type VersionSources } from "./sources.ts";
import { newProblem, type Planned, planAll, planIn, reasonOf, type Survey, withUpdate } from "./survey.ts";
import type { Part, Place } from "./versioned-parts.ts";

export type Reach = "patches" | "newest";

/** The proposal for one version setting in the stack files. */
export interface Choice {
  place: Place;
  /** The components that get their version from this setting, before any proposed change. */
  parts: Part[];
  /** @default it stays */
  version?: string;
  /** The next newer version, and why it does not fit. */
  refused?: { version: string; reason: string };
  /** Why it is unknown whether a newer version fits. */
  error?: string;
}

/** These are upgraded first, because the default versions of the other charts depend on them. */
const first = ["talos", "cilium", "kubernetes", "gateway-api"];

export async function newerOf(part: Part, sources: VersionSources): Promise<string[]> {
  const { name, version, chart, facts } = part;
  if (chart) return newerThan(version, await sources.chart(chart));
  return newerThan(version, await (name === "talos" ? sources.talos(facts.release) : sources.kubernetes()));
}

export class Proposal {
  readonly choices: Choice[];
  private readonly survey: Survey;
  private readonly reach: Reach;
  private readonly plans: Map<string, Planned>;
  /** With all changes so far. */
  files: StackFiles;

  private constructor(survey: Survey, reach: Reach) {
    this.survey = survey;
    this.reach = reach;
    this.files = survey.files;
    this.plans = planAll(survey);
    const all = [...this.plans.values()].flatMap(({ parts }) => parts).filter(({ chart }) => !chart?.local);
    const rank = ({ name }: Part): number => (first.includes(name) ? first.indexOf(name) : first.length);
    all.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
    this.choices = [...Map.groupBy(all, ({ place }) => JSON.stringify(place)).values()]
      .filter((parts) => parts.some(({ stack }) => survey.stacks.includes(stack)))
      .map((parts) => ({ place: (parts[0] as Part).place, parts }));
  }

  static async find(survey: Survey, reach: Reach): Promise<Proposal> {
    const proposal = new Proposal(survey, reach);
    const parts = proposal.choices.flatMap(({ parts }) => parts);
    // Reads all sources in parallel. `raise` later gets their cached answers and errors.
    await Promise.all(parts.map((part) => bestEffort(newerOf(part, survey.sources))));
    // A newer chart can allow a newer Kubernetes, and the reverse.
    for (let before: StackFiles | undefined; before !== proposal.files;) {
      before = proposal.files;
      for (const choice of proposal.choices)
        choice.error = await proposal.raise(choice).then(() => undefined, messageOf);
    }
    return proposal;
  }

  /** Returns a part with all changes so far. */
  now(part: Part): Part {
    return this.plans.get(part.stack)?.parts.find(({ id }) => id === part.id) ?? part;
  }

  /** Returns all parts of a stack with all changes so far. */
  partsNow(stack: string): Part[] {
    return this.plans.get(stack)?.parts ?? [];
  }

  private async raise(choice: Choice): Promise<void> {
    const lists = await Promise.all(choice.parts.map((part) => newerOf(part, this.survey.sources)));
    const current = choice.parts.map((part) => this.now(part).version);
    const isCandidate = (version: string): boolean =>
      current.every((each) => compareVersions(version, each) >= 0 && plainVersion(version) !== plainVersion(each)) &&
      (this.reach === "newest" || current.every((each) => minorOf(each) === minorOf(version)));
    choice.refused = undefined;
    for (const version of [...new Set(lists.flat())].filter(isCandidate).sort((a, b) => compareVersions(b, a))) {
      const reason = this.refusal(choice, version, lists) ?? (await this.attempt(choice, version));
      if (reason === undefined) return;
      if (minorOf(choice.refused?.version ?? "") !== minorOf(version)) choice.refused = { version, reason };
    }
  }

  /** Checks what needs no plan. @throws Error if a state that it needs cannot be read */
  private refusal({ place, parts }: Choice, version: string, lists: string[][]): string | undefined {
    const { unreadable, deployed, programs } = this.survey;
    for (const [stack, reason] of unreadable) {
      // Only the state has the release of a cluster that a program defines.
      if (parts.some((part) => part.stack === stack) || !this.plans.has(stack)) throw new Error(reason);
    }
    if (programs.includes(place.stack)) return "your program sets the version";
    for (const [index, part] of parts.entries()) {
      const published = lists[index] ?? [];
      if (part.isHeldBack) return `${place.paths[0]?.join(".")} holds it back; remove that key to follow the release`;
      if (!published.includes(version)) return `it is not an update of ${part.name} in cluster ${part.facts.name}`;
      const reason =
        stepRefusal(part, version, published, deployed.get(part.stack)) ?? releaseRefusal(this.now(part), version);
      if (reason) return reason;
    }
    return undefined;
  }

  /** Keeps the version, or returns the reason against it. */
  private async attempt(choice: Choice, version: string): Promise<string | undefined> {
    const { place, parts } = choice;
    const files = withUpdate(this.files, { place, to: version });
    const [issue] = Object.values(files.shared.releases).flatMap(
      (each) => releaseSchema.safeParse(each).error?.issues ?? [],
    );
    if (issue) return `a release needs ${issue.message}`;
    const [invalid] = sharedProblems(files.shared);
    if (invalid) return reasonOf(invalid);
    const plans = new Map<string, Planned>();
    for (const stack of new Set(parts.map((part) => part.stack))) {
      const planned = planIn(this.survey, stack, files);
      const problem = newProblem(this.plans.get(stack), planned);
      if (problem) return problem;
      for (const after of planned.parts) {
        if (parts.some(({ id }) => id === after.id) && plainVersion(after.version) !== plainVersion(version)) {
          return `cluster ${after.facts.name} would get ${after.version} with Cilium ${after.facts.release.cilium}`;
        }
        const before = this.now(after);
        const reason =
          limitRefusal(before, after) ??
          (await kubernetesRefusal(before, after, this.survey.sources, this.survey.project));
        if (reason) return reason;
      }
      plans.set(stack, planned);
    }
    for (const [stack, planned] of plans) this.plans.set(stack, planned);
    this.files = files;
    choice.version = version;
    return undefined;
  }
}
