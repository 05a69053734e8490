/** The inputs and the result of checking a Helm release against its cluster, before the release is changed. */

import type { ChartObject, ReleaseChanges } from "../../../model/chart-changes.ts";
import type { Finding } from "../../../model/findings.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import type { ChangedRelease } from "../../charts/changed-releases.ts";

export interface ReleaseCluster {
  kubeconfig: KubeconfigText;
  apis: () => Promise<string[]>;
  /** Returns the source of an Application that deploys to this cluster. */
  appliedSource: (application: string) => Promise<unknown>;
}

export interface ReleaseContext {
  stack: string;
  /** Folder of the project. */
  folder: string;
  /** Secrets of the stack, by their keys. */
  secrets: Readonly<Record<string, string>>;
  allowDataLoss: readonly string[];
  /** Whether Talos applies manifests of the user, which can define any kind. @default false */
  hasTalosManifests?: boolean;
  /** Returns undefined for a cluster that does not exist yet. @throws Error if it does not answer */
  reach: (cluster: string | undefined) => Promise<ReleaseCluster | undefined>;
}

export interface ReleaseCheck {
  /**
   * Absent if the chart is only a stand-in from the simulated lab, or if it is refused because Helm cannot render it.
   */
  changes?: ReleaseChanges;
  findings: Finding[];
  /** Whether it is known which data the release loses. */
  isComplete: boolean;
  /** Errors that the rest of the run may resolve. @default none */
  objections?: Objection[];
  /** Hooks that can change the cluster before Helm applies the chart. @default none */
  firstHooks?: ChartObject[];
  /**
   * Repeats only the check for data loss, and reuses the rendered chart and the server-side dry run. Returns undefined
   * if those two are outdated.
   * @default the whole check must be repeated
   */
  renew?: (context: ReleaseContext) => Promise<ReleaseCheck | undefined>;
}

export type CheckedRelease = ReleaseCheck & { release: ChangedRelease };

/** An error with which the cluster has answered. */
export interface Objection {
  refusal: Finding;
  /** The text in `changes.unchecked` that reports the error until it becomes a refusal. */
  doubt: string;
  /**
   * The cause that the error depends on: the installed kinds, a template's `lookup`, admission rules, or any object.
   */
  reads: "kinds" | "lookup" | "rules" | "anything";
  /** @default the error is about the whole chart */
  object?: ChartObject;
}
