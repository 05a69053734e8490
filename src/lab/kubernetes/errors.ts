type ApiReason = "NotFound" | "Forbidden" | "AlreadyExists" | "Conflict" | "Invalid" | "BadRequest" | "NoMatch";

/** An error of the Kubernetes API with the message that clients print. */
export class ApiError extends Error {
  readonly reason: ApiReason;

  constructor(reason: ApiReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

export function notFound(plural: string, name: string): ApiError {
  return new ApiError("NotFound", `${plural} "${name}" not found`);
}

/** Returns the error for an unknown kind, such as a custom resource without its definition. */
export function noMatch(kind: string, apiVersion: string): ApiError {
  return new ApiError("NoMatch", `no matches for kind "${kind}" in version "${apiVersion}"`);
}
