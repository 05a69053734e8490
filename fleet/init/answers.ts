import { createInterface } from "node:readline/promises";
import { Address4 } from "ip-address";
import { UsageError } from "../command-line/arguments.ts";

interface Question {
  /** Text at the terminal and in the help. */
  description: string;
  /** Placeholder in the help. */
  value: string;
  /** Returns the default; undefined if the earlier answers make the question unnecessary. */
  suggest: (earlier: Answers) => string | undefined;
  /** Returns what is allowed, if the answer is not. The stack files' schemas check everything else. */
  check?: (answer: string, earlier: Answers) => string | undefined;
}

/** Answers by the name of their option. */
export type Answers = Partial<Record<QuestionName, string>>;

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
  | "vip";

export const questions: Record<QuestionName, Question> = {
  hosts: { description: "names of the Proxmox VE hosts", value: "names", suggest: () => "pve01,pve02,pve03" },
  "image-storage": { description: "storage for boot images", value: "name", suggest: () => "local" },
  "disk-storage": { description: "storage for the disks of VMs", value: "name", suggest: () => "local-lvm" },
  "shared-storages": {
    description: "those of the two storages that all hosts share",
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
  gateway: { description: "gateway of the existing range", value: "address", suggest: (each) => addressIn(each, 1) },
  vip: {
    description: "free address in the existing range, for the Kubernetes API",
    value: "address",
    suggest: (earlier) => addressIn(earlier, 10),
  },
};

function addressIn({ network = "vlan" }: Answers, number: number): string | undefined {
  if (network === "vlan") return undefined;
  return Address4.fromBigInt(new Address4(network).startAddress().bigInt() + BigInt(number)).correctForm();
}

/** Splits a list with commas or spaces. */
export function listOf(answer = ""): string[] {
  return answer === "none" ? [] : [...new Set(answer.split(/[\s,]+/).filter(Boolean))];
}

/** Asks one question, and returns the typed line. */
export type Ask = (text: string) => Promise<string>;

/**
 * Completes the options of the command line with answers or, without `ask`, with defaults.
 * @throws UsageError for an option with a wrong value
 */
export async function completeAnswers(given: Answers, ask?: Ask): Promise<Answers> {
  const answers: Answers = {};
  for (const [name, { description, suggest, check }] of Object.entries(questions) as [QuestionName, Question][]) {
    const suggested = suggest(answers);
    let answer = given[name]?.trim();
    if (suggested === undefined && answer !== undefined) throw new UsageError(`--${name} requires --network <range>`);
    if (suggested === undefined) continue;
    let allowed = answer === undefined ? undefined : check?.(answer, answers);
    if (allowed) throw new UsageError(`--${name} must be ${allowed}, got "${answer}"`);
    while (answer === undefined || allowed) {
      const text = allowed ? `  must be ${allowed}` : description.replace(/^./, (first) => first.toUpperCase());
      answer = (await ask?.(`${text} [${suggested}]: `))?.trim() || suggested;
      allowed = check?.(answer, answers);
    }
    answers[name] = answer;
  }
  return answers;
}

/** @throws UsageError if the user ends the input */
export async function askAtTerminal(given: Answers): Promise<Answers> {
  const prompt = createInterface({ input: process.stdin, output: process.stderr });
  // Unlike `question`, this keeps lines that were pasted before their question.
  const lines = prompt[Symbol.asyncIterator]();
  try {
    return await completeAnswers(given, async (text) => {
      prompt.setPrompt(text);
      prompt.prompt();
      const { done, value } = await lines.next();
      if (done) throw new UsageError("init was cancelled; nothing was written");
      return value;
    });
  } finally {
    prompt.close();
  }
}
