type TalosCode =
  | "AlreadyExists"
  | "FailedPrecondition"
  | "InvalidArgument"
  | "NotFound"
  | "PermissionDenied"
  | "Unavailable"
  | "Unimplemented"
  | "Unknown";

/** An error of the Talos API in the format of its clients. */
export class TalosError extends Error {
  readonly code: TalosCode;

  constructor(code: TalosCode, description: string) {
    super(`rpc error: code = ${code} desc = ${description}`);
    this.code = code;
  }
}

export function unreachable(address: string, cause = "no route to host"): TalosError {
  const host = address.includes(":") ? `[${address}]` : address;
  return new TalosError(
    "Unavailable",
    `connection error: desc = "transport: Error while dialing: dial tcp ${host}:50000: connect: ${cause}"`,
  );
}
