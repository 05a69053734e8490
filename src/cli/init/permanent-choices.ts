/** Asks about Secure Boot and disk encryption, which can't be changed once the nodes are installed. */
import type { Dialog } from "../command-line/dialog.ts";
import { type Answers, completeAnswers, type Question } from "./answers.ts";

type PermanentChoices = Pick<Answers, "secure-boot" | "disk-encryption">;

/** Facts about a bare-metal machine. Undefined means unknown. */
interface Firmware {
  /** Name or address, for messages. */
  name: string;
  enforcesSecureBoot?: boolean;
  /** SMBIOS UUID; empty if the machine has none. */
  uuid?: string;
}

/** VMs get whatever firmware the choices need. For bare metal, the list is empty until the machines have been read. */
export type Machines = "vms" | Firmware[];

/** The questions with the defaults for VMs. */
export const permanentQuestions = {
  "secure-boot": secureBootQuestion({}, "vms"),
  "disk-encryption": encryptionQuestion({}, "vms"),
};

/**
 * Completes both choices with answers or, without a terminal, with defaults.
 * @throws UsageError for a choice with which a machine would not start
 */
export async function choosePermanently(
  given: PermanentChoices,
  machines: Machines,
  dialog: Dialog,
): Promise<PermanentChoices> {
  const secureBoot = { "secure-boot": await chooseSecureBoot(given, machines, dialog) };
  if (given["disk-encryption"] === undefined) explain(encryptionLines(secureBoot, machines), dialog);
  const question = encryptionQuestion(secureBoot, machines);
  return { ...secureBoot, ...(await completeAnswers(given, dialog.ask, { "disk-encryption": question })) };
}

/** On bare metal, the answer selects the image to boot, so it can be needed before the machines are read. */
export async function chooseSecureBoot(given: PermanentChoices, machines: Machines, dialog: Dialog): Promise<string> {
  if (given["secure-boot"] === undefined) explain(secureBootLines(machines), dialog);
  const answers = await completeAnswers(given, dialog.ask, { "secure-boot": secureBootQuestion(given, machines) });
  return answers["secure-boot"] ?? "no";
}

/**
 * Returns the answer that follows from the options; undefined if they leave it open.
 * @throws UsageError for a wrong value
 */
export async function givenSecureBoot(given: PermanentChoices): Promise<string | undefined> {
  if (given["secure-boot"] === undefined && given["disk-encryption"] !== "tpm") return undefined;
  return chooseSecureBoot(given, [], { tell() {} });
}

/** Returns the lines of the summary, which are all that a script's user sees of the choices. */
export function permanentSummary({ "secure-boot": secureBoot, "disk-encryption": key }: PermanentChoices): string[] {
  const disks = {
    nodeID: "the disks are encrypted with a key from each machine's UUID",
    tpm: "the disks are encrypted with a key in each machine's TPM",
  }[String(key)];
  return [
    `Secure Boot is ${secureBoot === "yes" ? "on" : "off"}, and ${disks ?? "the disks are not encrypted"}.`,
    "You can only change that before the first up: node_modules/orrery/docs/security.md#before-the-first-up",
  ];
}

/** Returns the value of `image` in the release. */
export function releaseImage(choices: PermanentChoices): { source: "factory"; secureBoot?: true } {
  return { source: "factory", ...(choices["secure-boot"] === "yes" && { secureBoot: true }) };
}

/**
 * Returns the paragraph with `machine` for `orrery:cluster`, with an empty line before it.
 * @param others further entries of `machine`
 */
export function machineText({ "disk-encryption": key = "none" }: PermanentChoices, others: string[]): string {
  const entries = [...(key === "none" ? [] : [`diskEncryption: ${key}`]), ...others];
  const note = key === "none" ? "" : "    # Changing diskEncryption after the first up means wiping each node.\n";
  return entries.length === 0 ? "" : `\n\n${note}    machine: { ${entries.join(", ")} }`;
}

function explain(lines: string[], { ask, tell }: Dialog): void {
  if (ask) for (const line of ["", ...lines]) tell(line);
}

function secureBootLines(machines: Machines): string[] {
  return [
    "With Secure Boot, the nodes only start images that are signed for Talos. You can't turn it on or off later.",
    machines === "vms"
      ? "The VMs enroll the keys themselves. You can't use images that you build yourself."
      : "Each machine needs UEFI firmware in setup mode, so that the Secure Boot image can enroll its keys.",
  ];
}

function encryptionLines(choices: PermanentChoices, machines: Machines): string[] {
  const keys =
    machines === "vms"
      ? {
          nodeID: "The key comes from the VM's UUID. It protects a copy of the disk, but not a backup of the whole VM.",
          tpm: "The key is in a virtual TPM, which Proxmox VE stores and backs up along with the disk.",
        }
      : {
          nodeID: "The key comes from the mainboard's UUID. It protects a removed disk, but not a stolen machine.",
          tpm: "The key is in the TPM 2.0, which each machine needs. Other Secure Boot keys lock the disks.",
        };
  return [
    "The nodes' disks hold the cluster's keys and your pods' data. Encrypting them later means wiping each node.",
    `  nodeID  ${keys.nodeID}`,
    ...(choices["secure-boot"] === "yes" ? [`  tpm     ${keys.tpm}`] : []),
    "  none    Anyone who gets a control plane node's disk can take over the cluster.",
    machines === "vms"
      ? "An encrypted disk only opens in its own VM, so you can't rescue its data by attaching it to another one."
      : "An encrypted disk only opens on its own mainboard, so you need backups if that breaks.",
  ];
}

function secureBootQuestion(given: PermanentChoices, machines: Machines): Question {
  const enforcing = namesOf(machines, ({ enforcesSecureBoot }) => enforcesSecureBoot === true);
  const others = namesOf(machines, ({ enforcesSecureBoot }) => enforcesSecureBoot === false);
  const needsIt = given["disk-encryption"] === "tpm";
  return {
    description: "use Secure Boot, yes or no",
    value: "yes|no",
    suggest: () => (enforcing || needsIt ? "yes" : "no"),
    check(answer) {
      if (answer !== "yes" && answer !== "no") return "yes or no";
      if (answer === "no" && needsIt) return "yes, because --disk-encryption tpm needs Secure Boot";
      if (answer === "no" && enforcing) return `yes, unless you turn Secure Boot off on ${enforcing}`;
      if (answer === "no" || !others) return undefined;
      return `no${needsIt ? ", without --disk-encryption tpm" : ""}, unless you enroll the keys and turn it on for ${others}`;
    },
  };
}

function encryptionQuestion(choices: PermanentChoices, machines: Machines): Question {
  const isSigned = choices["secure-boot"] === "yes";
  const withoutUuid = namesOf(machines, ({ uuid }) => uuid !== undefined && !isUsableUuid(uuid));
  const obstacles: Record<string, string> = {
    nodeID: withoutUuid && `the firmware of ${withoutUuid} has no UUID that Talos accepts as a key`,
    tpm: isSigned ? "" : "tpm needs --secure-boot yes",
    none: "",
  };
  const possible = Object.keys(obstacles).filter((key) => !obstacles[key]);
  return {
    description: "key that encrypts the disks of the nodes",
    value: "nodeID|tpm|none",
    // Both keys are lost with the mainboard or the VM, even if its disks survive, so only the user can choose them.
    suggest: () => "none",
    check(answer) {
      if (possible.includes(answer)) return undefined;
      return `${possible.join(" or ")}${Object.hasOwn(obstacles, answer) ? `, because ${obstacles[answer]}` : ""}`;
    },
  };
}

/**
 * Many boards have no UUID, or a placeholder that mostly consists of zeros.
 * Source: github.com/siderolabs/talos, v1.14.1 and v1.15.0: internal/pkg/encryption/keys/nodeid.go.
 */
export function isUsableUuid(uuid: string): boolean {
  const repeated = [...Map.groupBy(uuid, (character) => character).values()];
  return uuid !== "" && repeated.every(({ length }) => length <= uuid.length / 2);
}

function namesOf(machines: Machines, matches: (machine: Firmware) => boolean): string {
  return (machines === "vms" ? [] : machines)
    .filter(matches)
    .map(({ name }) => name)
    .join(", ");
}
