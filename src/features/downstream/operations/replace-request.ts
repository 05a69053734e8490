/** Command that starts the replacement program in the project folder. */
export const replaceProgram = "node components/downstream-clusters/lifecycle/replace.ts";

export interface ReplaceRequest {
  /** Name of the downstream cluster, which is also its namespace. */
  cluster: string;
  machines: string[];
  /** Timeout for one machine: draining, deletion, and a new node. */
  timeoutSeconds: number;
  /** @default no budget is overridden */
  drains?: { overrideBudgets: string[]; drainTimeoutSeconds: number };
}
