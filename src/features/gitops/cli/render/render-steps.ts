import type { StackRun } from "../../../../cli/run/stack-run.ts";
import type { Problem } from "../../../../config/problems.ts";
import { featureParts } from "../../../../features.ts";
import type { Deployed, DeployedDownstream, KubernetesObject } from "../../../../model/facts.ts";
import type { Verdict } from "../../../../model/verdict.ts";
import type { Existing } from "../../../../program/plan/draft.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import type { Delivered } from "../../../../program/read/delivered.ts";
import type { States } from "./site-states.ts";

/** The steps of a feature with further files in `render` and `up --push`, in their order. */
export interface RenderSteps {
  /** Reads from the states what the files must keep, although Git does not show it. */
  readStored?(stack: string, draft: Rerendering, pinned: readonly string[], states?: States): Promise<Recalled>;
  /** Reads further facts from the states, once the plan has the cluster's defaults and shows which ones it needs. */
  readRest?(stack: string, plan: Rerendering, states: States): Promise<Omit<Recalled, "installers">>;
  /** Tells the planning what exists. The first plan, which only finds the files, has no `inGit`. */
  existing?(stored: Stored, inGit?: { texts: readonly string[]; delivered: Delivered }): Existing;
  /** Returns warnings about versions in the files that no staging cluster has run. */
  unstaged?(plan: Rerendering): string[];
  /** Returns the earlier files of clusters that were never created, which the guards ignore. */
  unapplied?(plan: Rerendering, deployed: Deployed): Promise<string[]>;
  /** Returns the managed clusters that objects in Git describe. */
  clustersIn?(objects: readonly KubernetesObject[]): Map<string, DeployedDownstream>;
  /** Returns changes that `up` would refuse, but that an engine applies without it. */
  problems?(plan: CommitPlan, before: Files, after: Files): Problem[];
  /** Runs its own guards on a commit. */
  guards?(commit: Commit): Verdict[];
  /** Returns warnings about the files that were written. */
  warnings?(stack: string, plan: Rerendering): string[];
  /** Waits until the cluster has rolled out its files. */
  wait?(run: StackRun, plan: ClusterPlan): Promise<void>;
}

type Files = Readonly<Record<string, string>>;

/** A plan, with the manifests of the last rendering by path. */
export type Rerendering = ClusterPlan & { earlier: Record<string, string> };

/** `generated` has the charts of the last rendering. */
export type CommitPlan = ClusterPlan & { generated?: ReturnType<Delivered> };

/** The facts from the states that a rendering needs. A feature declares the further fields that its `existing` reads. */
export interface Stored {
  /** Objects that count as delivered, like those in Git. @default none */
  objects?: Partial<KubernetesObject>[];
}

interface Recalled {
  /** @default the states add nothing */
  stored?: Stored;
  /** References of installers that come before all others. @default none */
  installers?: string[];
  /** Warnings about what could not be read. @default none */
  doubts?: string[];
}

export interface Commit {
  stack: string;
  plan: CommitPlan;
  /** Root of the repository. */
  folder: string;
  /** All manifests of the last rendering. */
  earlier: Files;
  /** Manifests that are no longer rendered. */
  leaving: Files;
  /** Current text of the files that are rendered again. */
  again: Files;
  next: Files;
  /** From `checkChartUpgrades`. @default none */
  chartRefusals?: readonly string[];
}

export function renderSteps(): readonly RenderSteps[] {
  return featureParts("renderSteps");
}

/** Asks the features one after another, because each read of the states opens the engine. */
export async function recall(
  read: (steps: RenderSteps) => Promise<Recalled> | undefined,
): Promise<Recalled & Required<Omit<Recalled, "stored">>> {
  const all: Recalled[] = [];
  for (const steps of renderSteps()) all.push((await read(steps)) ?? {});
  const found = all.flatMap(({ stored }) => stored ?? []);
  return {
    stored: found.length > 0 ? Object.assign({}, ...found) : undefined,
    installers: all.flatMap(({ installers = [] }) => installers),
    doubts: all.flatMap(({ doubts = [] }) => doubts),
  };
}
