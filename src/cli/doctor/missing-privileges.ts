/**
 * Finds missing privileges.
 * Source: github.com/proxmox/pve-access-control: src/PVE/API2/AccessControl.pm (`permissions`). Every user can read its
 * own. The value of a privilege only says whether it propagates. The privileges of a pool only apply to its members.
 */
import { needsRealCluster } from "../../config/command-name.ts";
import { type Diagnosis, error, type Get, warning } from "./findings.ts";
import { type Grant, grantCommands, type Role } from "./roles.ts";
import { inStep } from "./steps.ts";

export interface Need {
  privileges: string[];
  /** Each privilege is needed on one of them. */
  paths: string[];
  /** Completes "needed to". */
  purpose: string;
  /** Path and role of the documented token. */
  grant: Grant;
  /** Whether the first `up` succeeds without it. @default false */
  isLater?: boolean;
}

/** The privileges of the credentials. Each path is read once. */
export class Permissions {
  private readonly get: Get;
  private readonly account: string;
  private readonly granted = new Map<string, object>();

  constructor(get: Get, account: string) {
    this.get = get;
    this.account = account;
  }

  /** Returns the privileges that are granted on none of the paths. */
  async missing(privileges: string[], ...paths: string[]): Promise<string[]> {
    for (const path of paths.filter((each) => !this.granted.has(each))) {
      const answer = await this.get<Record<string, object>>(`/access/permissions?${new URLSearchParams({ path })}`);
      this.granted.set(path, answer[path] ?? {});
    }
    return privileges.filter((privilege) => !paths.some((path) => privilege in (this.granted.get(path) ?? {})));
  }

  /** @param isSeparated whether the token does not inherit the privileges of its user */
  async check(needs: Need[], isSeparated = false): Promise<Diagnosis[]> {
    const findings: Diagnosis[] = [];
    let roles: Role[] | undefined;
    for (const { privileges, paths, purpose, grant, isLater } of needs) {
      const missing = await this.missing(privileges, ...paths);
      if (missing.length === 0) continue;
      roles ??= await this.get<Role[]>("/access/roles");
      findings.push(
        (isLater ? warning : error)(
          `${this.account} lacks ${missing.join(", ")} on ${grant[0]}, needed to ${purpose}`,
          grantCommands(
            grant,
            this.account.split("!")[0] ?? "",
            missing,
            roles,
            isSeparated ? this.account : undefined,
          ),
        ),
      );
    }
    return findings.map((finding) => inStep("tokens", finding));
  }

  /** Reports existing VMs that lack privileges which they would have in the pool. */
  async checkMembers(pool: string | undefined, vmIds: number[], privileges: string[]): Promise<Diagnosis[]> {
    if (pool === undefined) return [];
    const notInPool = await this.missing(privileges, `/pool/${pool}`);
    const ofPool = privileges.filter((privilege) => !notInPool.includes(privilege));
    const outside: number[] = [];
    for (const vmId of vmIds) if ((await this.missing(ofPool, `/vms/${vmId}`)).length > 0) outside.push(vmId);
    if (outside.length === 0) return [];
    const finding = error(
      `${this.account} lacks privileges on VMs outside the resource pool ${pool}: ${outside.join(", ")}`,
      `${needsRealCluster(`pveum pool modify ${pool} --vms ${outside.join(",")}`)} (add --allow-move 1 for VMs of another pool)`,
    );
    return [inStep("tokens", finding)];
  }
}

/** Returns a requirement for privileges on one path, with the role that grants them there. */
export function on(path: string, privileges: string[], purpose: string, role: string): Need {
  return { privileges, paths: [path], purpose, grant: [path, role] };
}
