/** An error response of Proxmox, with the provider's message. */
export class ProxmoxError extends Error {
  readonly status: number;
  readonly reason: string;
  /** Reasons by rejected parameter. */
  readonly errors?: Record<string, string>;

  constructor(status: number, reason: string, errors?: Record<string, string>) {
    const parameters = Object.entries(errors ?? {}).map(([name, text]) => `${name}: ${text}`);
    super(`received an HTTP ${status} response - Reason: ${reason}${errors ? ` (${parameters.join(" - ")})` : ""}`);
    this.errors = errors;
    this.status = status;
    this.reason = reason;
  }
}

/** A failed task, with the provider's message. The request that has started it has succeeded. */
export class TaskError extends Error {
  readonly upid: string;
  readonly exitStatus: string;

  constructor(upid: string, exitStatus: string) {
    super(`task "${upid}" failed to complete with exit code: ${exitStatus}`);
    this.upid = upid;
    this.exitStatus = exitStatus;
  }
}

/** Returns the error for parameters that the API rejects. @param errors reasons by parameter */
export function rejected(errors: Record<string, string>): ProxmoxError {
  return new ProxmoxError(400, "Parameter verification failed.", errors);
}

/** Returns whether an error means that an object does not exist. */
export function isMissing(error: unknown): boolean {
  return (
    error instanceof ProxmoxError && (error.status === 404 || /does not exist|no such|not found/i.test(error.reason))
  );
}

/** @throws ProxmoxError if a task, such as a backup, has locked the VM */
export function assertUnlocked({ lock }: { lock?: string }): void {
  if (lock) throw new ProxmoxError(500, `VM is locked (${lock})`);
}
