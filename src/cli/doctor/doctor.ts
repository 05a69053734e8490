/** Checks and privileges that features add to `doctor`. The script of `tokens` grants the same privileges. */
import { featureParts } from "../../features.ts";
import type { Deployed } from "../../model/facts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import type { Access, ClusterChecks } from "./access.ts";
import type { CheckResult, Diagnosis, Get, Planned } from "./findings.ts";
import type { VmLink } from "./host-networks.ts";
import type { Need } from "./missing-privileges.ts";
import type { TokenUse } from "./token-needs.ts";

/** The hooks with which a feature examines a site before and after it is deployed. They are part of `Status`. */
export interface Doctor {
  /** Corrects the plans with what only the state shows. */
  amendPlans?<T extends Planned>(planned: T, read: DeployedReader): Promise<T>;
  /** Returns the VMs that a cluster creates in addition to its nodes. */
  otherVms?(plan: ClusterPlan): OtherVms | undefined;
  /** Returns further privileges that Orrery's own token needs for a cluster. */
  privileges?(plan: ClusterPlan): Need[];
  /** Returns what the tokens of pods must permit, by their secret keys. */
  podTokens?(plan: ClusterPlan): Record<string, TokenUse>;
  /** Checks the storages of one host. */
  checkStorages?(
    planned: Planned,
    get: Get,
    host: string,
    storages: readonly { storage: string; type?: string }[],
  ): Promise<Diagnosis[]>;
  /** Checks what the clusters need from the network and from other services. */
  checkClusters?(planned: Planned, checks: ClusterChecks): Promise<CheckResult[]>;
  /** Checks what the secrets of the stacks give access to. */
  checkSecrets?(planned: Planned, access: Omit<Access, "api">): Promise<CheckResult[]>;
  /** Checks a deployed site, after its states. */
  checkDeployed?(request: ProjectRequest): Promise<CheckResult[]>;
}

export type DeployedReader = (stack: string) => Promise<Deployed | undefined>;

export interface OtherVms {
  /** The endpoint of the first host manages them. */
  hosts: string[];
  /** Resource pools that must exist. */
  pools: (string | undefined)[];
  /** Storages on which Orrery creates their templates. */
  templateStorages: string[];
  /** Their NIC on each of the hosts. @default none */
  link?: VmLink & { mtu?: number };
  /** Returns the plan without these VMs, for the checks of another endpoint. */
  omitFrom(plan: ClusterPlan): ClusterPlan;
}

export function doctorParts(): readonly Doctor[] {
  return featureParts("status");
}

export function otherVmsOf(plan: ClusterPlan): OtherVms[] {
  return doctorParts().flatMap((part) => part.otherVms?.(plan) ?? []);
}

/** Runs one check of all features, and returns the results in their order. */
export async function checkFeatures<T>(check: (part: Doctor) => Promise<T[]> | undefined): Promise<T[]> {
  return (await Promise.all(doctorParts().map(async (part) => (await check(part)) ?? []))).flat();
}
