import { Address4 } from "ip-address";
import { UsageError } from "../command-line/arguments.ts";
import type { Ask } from "../command-line/dialog.ts";
import { addressIn } from "./free-addresses.ts";

export interface Question {
  /** Text at the terminal and in the help. */
  description: string;
  /** Placeholder in the help. */
  value: string;
  /**
   * Returns the default; empty if there is none, and undefined if the earlier answers make the question unnecessary.
   * @param given value of its option, with which nothing may be contacted to find a default
   */
  suggest: (earlier: Answers, given?: string) => string | undefined | Promise<string>;
  /** Reason why there can be no default. */
  unknown?: string;
  /** Options without which the question is unnecessary. @default "--network <range>" */
  requires?: string;
  /** Returns what is allowed, if the answer is not. The stack files' schemas check everything else. */
  check?: (answer: string, earlier: Answers) => string | undefined;
}

/** Answers by the name of their option. */
export type Answers = Partial<Record<QuestionName | "secure-boot" | "disk-encryption" | MachineQuestionName, string>>;

type MachineQuestionName = "disks" | "control-planes" | "extensions";

type QuestionName =
  | "hosts"
  | "image-storage"
  | "disk-storage"
  | "shared-storages"
  | "pool"
  | "cluster"
  | "id"
  | "bridge"
  | "network"
  | "gateway"
  | "dhcp"
  | "vip"
  | "addresses";

export type Questions = Record<QuestionName, Question>;

const onlyWithHosts = { suggest: () => undefined, requires: "--endpoint and an existing network" };

/** The questions with the defaults that apply without a connection to the hosts. */
export const questions: Questions = {
  hosts: { description: "names of the Proxmox VE hosts", value: "names", suggest: () => "pve01,pve02,pve03" },
  "image-storage": { description: "storage for boot images", value: "name", suggest: () => "local" },
  "disk-storage": { description: "storage for the disks of VMs", value: "name", suggest: () => "local-lvm" },
  "shared-storages": {
    description: "storages that all hosts share, such as NFS or Ceph",
    value: "names",
    suggest: () => "none",
    check(answer, earlier) {
      const known = [earlier["image-storage"], earlier["disk-storage"]];
      return listOf(answer).every((name) => known.includes(name)) ? undefined : `none, or some of ${known.join(", ")}`;
    },
  },
  pool: { description: "resource pool of the VMs, or none", value: "name", suggest: () => "orrery" },
  cluster: {
    description: "name of the first cluster",
    value: "name",
    suggest: () => "luna",
    check: (name) =>
      /^[a-z][a-z0-9-]*$/.test(name) && name !== "shared"
        ? undefined
        : 'a name of lower-case letters, digits and hyphens, other than "shared"',
  },
  id: {
    description: "ID of the cluster, which determines addresses and VM IDs",
    value: "number",
    suggest: () => "102",
    check: (id) => (/^[1-9]\d*$/.test(id) && Number(id) <= 254 ? undefined : "a number from 1 to 254"),
  },
  bridge: { description: "bridge on the hosts", value: "name", suggest: () => "vmbr0" },
  network: {
    description: "network of the nodes: vlan for a new VLAN with the cluster's ID, or an existing IPv4 range",
    value: "vlan|range",
    suggest: () => "vlan",
    check: (network) =>
      network === "vlan" || (network.includes("/") && Address4.isValid(network))
        ? undefined
        : "vlan, or an IPv4 range such as 192.168.1.0/24",
  },
  gateway: {
    description: "gateway of the existing range",
    value: "address",
    suggest: (each) => defaultAddress(each, 1),
  },
  dhcp: {
    description: "addresses that your DHCP server hands out (first-last), or none",
    value: "ranges",
    ...onlyWithHosts,
  },
  vip: {
    description: "free address in the existing range, for the Kubernetes API",
    value: "address",
    suggest: (earlier) => defaultAddress(earlier, 10),
  },
  addresses: {
    description: "free addresses for the nodes, control plane nodes first",
    value: "addresses",
    ...onlyWithHosts,
  },
};

function defaultAddress({ network = "vlan" }: Answers, number: number): string | undefined {
  return network === "vlan" ? undefined : addressIn(network, number);
}

/** Splits a list with commas or spaces. */
export function listOf(answer = ""): string[] {
  return answer === "none" ? [] : [...new Set(answer.split(/[\s,]+/).filter(Boolean))];
}

/** Returns the value of a host in an answer such as `local-lvm,pve02=tank`. */
export function valueOn(host: string, answer: string | undefined): string {
  const parts = listOf(answer);
  const own = parts.find((part) => part.startsWith(`${host}=`));
  return own?.slice(host.length + 1) ?? parts.find((part) => !part.includes("=")) ?? "";
}

/**
 * Completes the options of the command line with answers or, without `ask`, with defaults.
 * @throws UsageError for an option with a wrong value
 */
export async function completeAnswers(
  given: Answers,
  ask?: Ask,
  all: Partial<Record<keyof Answers, Question>> = questions,
): Promise<Answers> {
  const answers: Answers = {};
  for (const [name, question] of Object.entries(all) as [keyof Answers, Question][]) {
    const { description, suggest, check, requires = "--network <range>", unknown } = question;
    let answer = given[name]?.trim();
    const suggested = await suggest(answers, answer);
    if (suggested === undefined && answer !== undefined) throw new UsageError(`--${name} requires ${requires}`);
    if (suggested === undefined) continue;
    if (!ask) answer ??= suggested;
    if (answer === "" && suggested === "") throw new UsageError(`--${name} is required, because ${unknown}`);
    let allowed = answer === undefined ? undefined : check?.(answer, answers);
    if (allowed) throw new UsageError(`--${name} must be ${allowed}, got "${answer}"`);
    while (answer === undefined || allowed) {
      const text = allowed ? `  must be ${allowed}` : description.replace(/^./, (first) => first.toUpperCase());
      answer = (await ask?.(`${text} ${suggested ? `[${suggested}]` : `(${unknown})`}: `))?.trim() || suggested;
      allowed = check?.(answer, answers);
    }
    answers[name] = answer;
  }
  return answers;
}
