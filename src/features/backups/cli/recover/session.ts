import type { ProjectRequest } from "../../../../cli/command-line/arguments.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import type { Terminal } from "../../../../cli/progress/terminal.ts";
import type { StackFiles } from "../../../../config/load.ts";

export interface RecoverRequest extends ProjectRequest {
  json: boolean;
  /** Empty means all. The states of all stacks are always restored. */
  clusters: string[];
  /** File with the private key. @default the variable ORRERY_BACKUP_KEY */
  key?: string;
  /** @default latest */
  from?: string;
  /** Value for `restore --from`. @default depends on the nodes that are left */
  etcd?: string;
  /** Time with its zone, for the data and for etcd. @default the latest backups */
  at?: string;
  /** @default data with two lines of backups stops the recovery */
  line?: "earlier" | "later";
  /** Whether the only cluster gets new keys. @default false */
  newKeys?: boolean;
  /** Data as `namespace/name` that `newKeys` may delete without a tested backup. @default none */
  discard?: string[];
  stateOnly?: boolean;
  dryRun?: boolean;
  rehearsal?: boolean;
}

/** Inputs of all steps of one `recover`. */
export interface Session {
  request: RecoverRequest;
  terminal: Terminal;
  files: StackFiles;
  withEngine: <T>(work: (engine: Engine) => Promise<T>) => Promise<T>;
}
