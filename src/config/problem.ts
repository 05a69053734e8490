/** Types that describe a problem in the user's configuration, its location and its fix. */

/** Lines and columns start at 1. */
export interface Position {
  /** Path in the folder of the stack files. */
  file: string;
  line: number;
  column: number;
}

/** An edit of the cluster's settings that solves a problem. */
export interface Edit {
  /** Completes "to ...": `enable rook-ceph`. */
  purpose: string;
  /** Values by their path: `{ "addons.rook-ceph": true }`. In the `check` of an add-on, paths start below its settings. */
  set: Record<string, unknown>;
  /** Consequences. @default none */
  note?: string;
}

export interface Problem {
  /** Path in the object, such as `workers.gpu.suffixes[1]`. Empty for the object itself or the whole file. */
  path: string;
  /** Value at this path; omitted if the message contains it. */
  value?: unknown;
  /** Text of the value in the file, if YAML reads it differently: `1.30`. */
  written?: string;
  /** Reason, in lower case and without full stop: `is taken by stack sol`. */
  message: string;
  /** Allowed values: `1 to 254`. */
  allowed?: string;
  /** Next step for the user: `did you mean "release"?` */
  hint?: string;
  /** Alternative edits that the user can paste. @default none */
  edits?: Edit[];
  /** The edits as they are printed, which depends on the user's file. Problems can share them. @default none */
  editLines?: string[];
  /** Whether the hint is a command that solves the problem. @default false */
  isCommand?: boolean;
  /** Set if the last key of the path can be a mistake, such as a part of a value that YAML reads as a key. */
  keyFault?: "unknown" | "invalid" | "empty";
  /** Set if the path is a position in the text, and not a list of keys. */
  line?: number;
  /** Set together with `line`. */
  column?: number;
  /** Set if the mistake is in a file that the stack file names, such as a patch. */
  source?: Position;
  /** Name of the stack file: `Pulumi.luna.yaml`. */
  file?: string;
}
