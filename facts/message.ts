/** Prefix of messages that describe the effect of a change; the fleet program shows the rest next to the change. */
export const effectPrefix = "changes ";

/** Effect of the removal of a node. It has no prefix. */
export const leavesCluster = "leaves the cluster, with a drain";

/** Prefix of messages with one line for each changed setting of a resource. */
export const valuesPrefix = "old and new values:\n";

/** Prefix of the message with the steps of an upgrade; the fleet program shows it above the changes. */
export const upgradePrefix = "upgrade to release ";

/** Prefix of the debug message that marks a warning of a preview as something that `up` refuses. */
export const refusalPrefix = "up refuses: ";

/** Warning of a preview that could not look for absent nodes. The fleet program deploys then, even without changes. */
export const uncheckedNodes =
  "the nodes did not report in time; `up` checks whether all of them are in the cluster, and can reboot those that are not";

/** Debug message of a preview. The fleet program deploys then, even without changes: a value can have become a secret. */
export const outdatedRecords = "the state has other public values than the stack file";

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** An error whose message ends with advice. A caller with other advice uses {@link withoutAdvice}. */
export class AdvisedError extends Error {
  readonly problem: string;

  /** @param advice the end of the message, with its punctuation: `; wait for it` */
  constructor(problem: string, advice: string) {
    super(problem + advice);
    this.problem = problem;
  }
}

export function withoutAdvice(error: unknown): string {
  return error instanceof AdvisedError ? error.problem : messageOf(error);
}

/** Part of the warnings about work that a later run must do. The fleet program does not skip such a stack. */
export const leavesVm = "`up` leaves the VM";

/** Start of the error message of a program that has lost its engine. */
export const lostEngine = "the connection between the program and the engine broke";
