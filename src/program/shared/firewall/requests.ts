/**
 * Reads and changes the firewall of the data center, one entry at a time.
 * Source: github.com/proxmox/pve-firewall, src/PVE/API2/Firewall: Cluster.pm, IPSet.pm and Rules.pm.
 */
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { type ListedRule, RuleRequests } from "../../../proxmox/firewall/rule-requests.ts";
import { type DormantRules, findDormantRules } from "./dormant-rules.ts";
import type { Options } from "./options.ts";

export interface HostRule {
  source?: string;
  iface?: string;
  comment?: string;
}

interface Member {
  cidr: string;
  comment?: string;
}

export interface Firewall {
  options: Options;
  /** Policies for outgoing and forwarded traffic that are not ACCEPT. */
  otherPolicies: string[];
  /** Comments of the IP sets, by name. */
  sets: Record<string, string>;
  /** Members of the IP set `management`. */
  members: Member[];
  rules: ListedRule[];
}

const root = "/cluster/firewall";

export class FirewallRequests {
  readonly rules: RuleRequests;
  private readonly api: Pick<ProxmoxApi, "call">;

  constructor(api: Pick<ProxmoxApi, "call">) {
    this.api = api;
    this.rules = new RuleRequests(api, `${root}/rules`, isSameHostRule);
  }

  async read(): Promise<Firewall> {
    const [options, sets, rules] = await Promise.all([
      this.api.call<Record<string, string | number>>("GET", `${root}/options`),
      this.api.call<{ name: string; comment?: string }[]>("GET", `${root}/ipset`),
      this.rules.list(),
    ]);
    const hasMembers = sets.some(({ name }) => name === "management");
    return {
      options: { enable: String(options.enable ?? "unset"), policy_in: String(options.policy_in ?? "unset") },
      otherPolicies: ["policy_out", "policy_forward"].flatMap((key) =>
        (options[key] ?? "ACCEPT") === "ACCEPT" ? [] : `${key}: ${options[key]}`,
      ),
      sets: Object.fromEntries(sets.map(({ name, comment = "" }) => [name, comment])),
      members: hasMembers ? await this.api.call<Member[]>("GET", `${root}/ipset/management`) : [],
      rules,
    };
  }

  dormantRules(): Promise<DormantRules> {
    return findDormantRules(this.api);
  }

  setOptions(options: Options): Promise<unknown> {
    const entries: [string, string][] = Object.entries(options);
    const unset = entries.filter(([, value]) => value === "unset").map(([key]) => key);
    const values = Object.fromEntries(entries.filter(([key]) => !unset.includes(key)));
    return this.api.call("PUT", `${root}/options`, unset.length > 0 ? { ...values, delete: unset.join() } : values);
  }

  /** Creates an IP set, or changes the comment of an existing one. */
  writeSet(name: string, comment: string, exists: boolean): Promise<unknown> {
    return this.api.call("POST", `${root}/ipset`, { name, comment, ...(exists ? { rename: name } : {}) });
  }

  /** Deletes an IP set. Proxmox VE refuses that if the set has members. */
  deleteSet(name: string): Promise<unknown> {
    return this.api.call("DELETE", `${root}/ipset/${name}`);
  }

  addMember(cidr: string, comment: string): Promise<unknown> {
    return this.api.call("POST", `${root}/ipset/management`, { cidr, comment });
  }

  commentMember(cidr: string, comment: string): Promise<unknown> {
    return this.api.call("PUT", `${root}/ipset/management/${encodeURIComponent(cidr)}`, { comment });
  }

  deleteMember(cidr: string): Promise<unknown> {
    return this.api.call("DELETE", `${root}/ipset/management/${encodeURIComponent(cidr)}`);
  }
}

/** Compares two rules by source, interface and comment. A `HostRule` has no type and no action. */
export function isSameHostRule(one: HostRule, other: HostRule): boolean {
  return one.source === other.source && one.iface === other.iface && one.comment === other.comment;
}
