/** Reads machines in maintenance mode, and asks the user for the rest of a new site. It changes no machine. */
import { isIPv4 } from "node:net";
import { messageOf } from "../../../model/message.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { type EmptyMachine, readEmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { keptTalosObstacle } from "../../../operations/observed/kept-system.ts";
import { UsageError } from "../../command-line/arguments.ts";
import type { Ask, Dialog } from "../../command-line/dialog.ts";
import { type Answers, completeAnswers } from "../answers.ts";
import type { IsAnswering } from "../free-addresses.ts";
import type { NewSite } from "../interview.ts";
import { plannedSite } from "../new-site.ts";
import { choosePermanently, chooseSecureBoot, givenSecureBoot } from "../permanent-choices.ts";
import { firstRelease } from "../templates.ts";
import { bootImageLines } from "./boot-image.ts";
import { withMachines } from "./connect.ts";
import { questionsFor } from "./questions.ts";
import { filesForMachines } from "./stack-files.ts";
import { describeMachine, summaryOf } from "./summary.ts";

const allowed = "different IPv4 addresses such as 192.168.1.101,192.168.1.102";

/**
 * @param named values of `--machines`. Without any, it asks
 * @param lab folder of the site, if the machines are simulated
 */
export async function interviewMachines(
  named: string[],
  options: Answers,
  dialog: Dialog,
  lab?: string,
): Promise<NewSite> {
  const { ask, tell } = dialog;
  let addresses = addressesIn(named.join());
  if (!addresses && (named.length > 0 || !ask)) {
    throw new UsageError(`--machines must be none, or ${allowed}, got "${named.join()}"`);
  }
  // Machines that are booted already report whether they use Secure Boot.
  const secureBoot = await (addresses ? givenSecureBoot(options) : chooseSecureBoot(options, [], dialog));
  const given = { ...options, "secure-boot": secureBoot };
  for (const line of bootImageLines(secureBoot)) tell(line);
  if (lab) tell("In the lab, an empty machine has booted it at each address that you name.");
  addresses ??= await askForAddresses(ask as Ask);
  const place = { lab, addresses, secureBoot: secureBoot === "yes" };
  return withMachines(place, async (isAnswering) =>
    siteForMachines(await readMachines(place.addresses), given, dialog, isAnswering),
  );
}

export async function siteForMachines(
  machines: EmptyMachine[],
  given: Answers,
  dialog: Dialog,
  isAnswering: IsAnswering,
): Promise<NewSite> {
  for (const line of ["", ...machines.flatMap(describeMachine), ""]) dialog.tell(line);
  const firmware = machines.map(({ address, enforcesSecureBoot, uuid }) => ({
    name: address,
    enforcesSecureBoot,
    uuid,
  }));
  const answers = {
    ...(await completeAnswers(given, dialog.ask, questionsFor(machines, isAnswering))),
    ...(await choosePermanently(given, firmware, dialog)),
  };
  const { cluster = "" } = answers;
  const files = filesForMachines(machines, answers);
  const nodes = plannedSite(files, cluster).plans[cluster]?.facts.nodes ?? [];
  return { files, isConnected: true, isBareMetal: true, steps: [], summary: summaryOf(machines, answers, nodes) };
}

/** A repeated address is a typo, with which the cluster would lack a machine, and maybe two control plane nodes. */
function addressesIn(text: string): string[] | undefined {
  const addresses = text.split(/[\s,]+/).filter(Boolean);
  const isValid = addresses.every((address, index) => isIPv4(address) && addresses.indexOf(address) === index);
  return addresses.length > 0 && isValid ? addresses : undefined;
}

async function askForAddresses(ask: Ask): Promise<string[]> {
  let addresses = addressesIn(await ask("Addresses of the machines, once they have booted: "));
  while (!addresses) addresses = addressesIn(await ask(`  must be ${allowed}: `));
  return addresses;
}

/** @throws Error with a line for each machine that can't become a node */
export async function readMachines(addresses: string[]): Promise<EmptyMachine[]> {
  const machines: EmptyMachine[] = [];
  const problems: string[] = [];
  // Each machine takes several processes at once.
  for (let start = 0; start < addresses.length; start += 4) {
    const batch = addresses
      .slice(start, start + 4)
      .map((address) =>
        readEmptyMachine(address, firstRelease.talos).catch((error: unknown) => readProblem(address, messageOf(error))),
      );
    for (const result of await Promise.all(batch)) {
      if (typeof result === "string") problems.push(result);
      else machines.push(result);
    }
  }
  problems.push(...machines.flatMap((machine) => machineProblem(machine, machines) ?? []));
  if (problems.length > 0) throw new Error(`${problems.join("\n")}\nno file was written, and no machine was changed`);
  return machines;
}

function readProblem(address: string, reason: string): string {
  if (failedWith(reason, "untrusted-client")) {
    return `the machine at ${address} already has a configuration; omit it, or import its cluster: node_modules/orrery/docs/import.md`;
  }
  return `cannot read the machine at ${address}: ${reason.replace(/^talosctl .*? failed: /, "")}; check that its console shows this address and the stage Maintenance`;
}

function machineProblem(machine: EmptyMachine, all: EmptyMachine[]): string | undefined {
  const { address, talos, link, disks } = machine;
  const first = all.find(({ macAddresses }) => macAddresses.includes(link.macAddress));
  if (first && first !== machine) return `${first.address} and ${address} are the same machine; omit one of them`;
  const goal = { ...firstRelease, form: firstRelease.talos, isNewCluster: true };
  if (!keptTalosObstacle(talos, "worker", goal)) return undefined;
  const reset = disks.some(({ hasTalos }) => hasTalos)
    ? ", and select the reset in its boot menu, which erases the disk that has Talos"
    : "";
  return `the machine at ${address} runs Talos ${talos}, which is too far from ${firstRelease.talos}; boot it from the image above${reset}`;
}
