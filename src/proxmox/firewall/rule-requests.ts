/**
 * Changes a list of firewall rules one rule at a time, and leaves its other rules and their order alone.
 * Source: github.com/proxmox/pve-firewall, src/PVE/API2/Firewall/Rules.pm.
 */
import type { ProxmoxApi } from "../api.ts";
import { type FoundRule, isSameRule, type Rule } from "./rules.ts";

export interface ListedRule extends FoundRule {
  pos: number;
  action: string;
  digest: string;
}

export const groupsPath = "/cluster/firewall/groups";

/**
 * Returns the API path of a guest's rules. Any host answers for any guest, even if the guest's own host is offline. A
 * missing guest has no rules.
 */
export function guestRulesPath({ host, vmId, isVm = true }: { host: string; vmId: number; isVm?: boolean }): string {
  return `/nodes/${host}/${isVm ? "qemu" : "lxc"}/${vmId}/firewall/rules`;
}

export class RuleRequests {
  private readonly api: Pick<ProxmoxApi, "call">;
  private readonly path: string;
  private readonly isSame: typeof isSameRule;

  /** @param path of the list */
  constructor(api: Pick<ProxmoxApi, "call">, path: string, isSame: typeof isSameRule = isSameRule) {
    this.api = api;
    this.path = path;
    this.isSame = isSame;
  }

  list(): Promise<ListedRule[]> {
    return this.api.call<ListedRule[]>("GET", this.path);
  }

  /**
   * Adds a rule. Proxmox VE inserts new rules at the top, so the rule is created disabled, moved, and then enabled. If
   * an interrupted run has already created it, only the last two steps run.
   * @param neighbors the rule comes after the last of these that is enabled. @default after all rules
   */
  async add(rule: Rule, neighbors: readonly Rule[] = []): Promise<void> {
    if (!(await this.list()).some((each) => this.isSame(each, rule))) {
      await this.api.call("POST", this.path, { type: "in", action: "ACCEPT", enable: "0", ...rule });
    }
    const all = await this.list();
    const last = all.findLast((each) => each.enable && neighbors.some((other) => this.isSame(each, other)));
    await this.change(rule, { moveto: String(last ? last.pos + 1 : all.length) });
    await this.change(rule, { enable: "1" });
  }

  async change(rule: Rule, values: Record<string, string>): Promise<void> {
    const { pos, digest } = await this.find(rule);
    await this.api.call("PUT", `${this.path}/${pos}`, { ...values, digest });
  }

  async delete(rule: Rule): Promise<void> {
    const { pos, digest } = await this.find(rule);
    await this.api.call("DELETE", `${this.path}/${pos}?digest=${digest}`);
  }

  /**
   * Finds the current position of a rule, because rules have no IDs. With the digest, Proxmox VE refuses a request if
   * the list has changed since.
   */
  private async find(rule: Rule): Promise<ListedRule> {
    const found = (await this.list()).find((each) => this.isSame(each, rule));
    if (found) return found;
    throw new Error(`the firewall rule "${rule.comment}" was changed during this run; run the command again`);
  }
}
