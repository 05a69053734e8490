export interface RequestFailure {
  /** HTTP status. @default the server has not answered */
  status?: number;
  /** Code of a failed connection, such as `ECONNRESET`. @default none */
  code?: string;
}

/** A failed HTTP request. */
export class RequestError extends Error implements RequestFailure {
  readonly status?: number;
  readonly code?: string;

  constructor(message: string, { status, code }: RequestFailure = {}) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Returns whether a server has answered a request with one of these statuses. */
export function hasStatus(error: unknown, ...statuses: number[]): boolean {
  return error instanceof RequestError && statuses.some((status) => status === error.status);
}
