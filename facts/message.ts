/** Prefix of messages that describe the effect of a change; the fleet program shows the rest next to the change. */
export const effectPrefix = "changes ";

/** Prefix of the message with the steps of an upgrade; the fleet program shows it above the changes. */
export const upgradePrefix = "upgrade to release ";

/** Prefix of the debug message that marks a warning of a preview as something that `up` refuses. */
export const refusalPrefix = "up refuses: ";

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
