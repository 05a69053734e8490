/** Prefix of messages that describe the effect of a change; the fleet program shows the rest next to the change. */
export const effectPrefix = "changes ";

/** Prefix of the message with the steps of an upgrade; the fleet program shows it above the changes. */
export const upgradePrefix = "upgrade to release ";

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
