/** A command line with its files and environment variables. */
export interface ToolCall {
  args: string[];
  /** Content of the files in arguments and environment variables, by the path as written. */
  files: Record<string, string>;
  /** `TALOSCONFIG`, `KUBECONFIG`, `HOME`. */
  env: Record<string, string>;
  /** Working directory. @default that of the lab's process */
  cwd?: string;
}

export interface ToolResult {
  stdout: string;
  stderr: string;
  code: number;
  /** Files for the caller to write, readable only by the owner. @default none */
  files?: Record<string, string>;
  /** Like `files`, in base64. @default none */
  binaryFiles?: Record<string, string>;
}

/** Runs a command; a text is the standard output of a successful one. */
export type Tool = (call: ToolCall) => Promise<ToolResult | string>;

/** An error that a tool prints before it exits. */
export class ToolFailure extends Error {
  readonly code: number;

  constructor(message: string, code = 1) {
    super(message);
    this.code = code;
  }
}

/**
 * Returns the error for a command that only a real cluster has.
 * @param command such as `kubectl logs`
 * @param condition follows the command: `of a binary file`
 * @param next what the user can do
 */
export function notSimulated(command: string, condition?: string, next = "that needs a real cluster"): ToolFailure {
  const what = condition ? `"${command}" ${condition}` : `"${command}"`;
  return new ToolFailure(`error: the lab doesn't simulate ${what}; ${next}`);
}
