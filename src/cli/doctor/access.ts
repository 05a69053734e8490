/** Probes and credentials that the checks of a cluster can use in addition to the stack files. */
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { CheckResult, Diagnosis, Get } from "./findings.ts";
import type { Probes } from "./probes.ts";

/** Returns a client for the endpoint of a host, with another token: `user@realm!token=<secret>`. */
type Login = (token: string, host?: string) => Get;

export interface TokenAccess {
  login: Login;
  guests: Guest[];
  /** Orrery's own token, without its secret. @default unknown */
  account?: string;
}

export interface Access {
  /** Undefined in the lab, which has no DNS servers, routers or further tokens. */
  probes: Probes | undefined;
  /** Undefined if the API cannot be used. */
  api: ({ get: Get } & TokenAccess) | undefined;
  secretOf(stack: string, key: string): Promise<string | undefined>;
}

export type Check = (plan: ClusterPlan, stack: string) => Diagnosis[] | Promise<Diagnosis[]>;

export interface ClusterChecks extends Access {
  /** Runs a check for some clusters, by their stacks. Without a check, the result says why it was skipped. */
  run(name: string, plans: [string, ClusterPlan][], check: Check | undefined): Promise<CheckResult>;
  /** The check of the pods' tokens. A feature can list it among its own, and it is then shown even without a token. */
  tokens: Promise<CheckResult>;
}
