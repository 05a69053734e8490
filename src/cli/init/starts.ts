/** Chooses what a new site starts from, and runs the interview for it. */

import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { interview, type NewSite } from "./interview.ts";
import { machineQuestions } from "./machines/options.ts";
import { givenOptions, type InitOptions } from "./options.ts";
import { type SiteStart, startsOfFeatures } from "./site-start.ts";

const accessOptions = ["endpoint", "fingerprint", "insecure", "create-token"];

const ownStarts: SiteStart[] = [
  {
    name: "proxmox",
    description: "Proxmox VE hosts, on which Orrery creates VMs",
    options: [...accessOptions, "hosts", "image-storage", "disk-storage", "shared-storages", "pool", "bridge"],
    run(_folder, options, dialog) {
      // The lab builds its hosts from the stack files, so there is nothing to read.
      const endpoint = options.lab ? ["none"] : options.endpoint;
      return interview(options, { ...options, endpoint }, dialog);
    },
  },
  {
    name: "machines",
    description: "empty machines, on which Orrery installs Talos",
    options: ["machines", ...Object.keys(machineQuestions)],
    async run(folder, options, dialog) {
      const { interviewMachines } = await import("./machines/interview.ts");
      return interviewMachines(options.machines, options, dialog, options.lab ? folder : undefined);
    },
  },
];

function allStarts(): SiteStart[] {
  return [...ownStarts, ...startsOfFeatures()];
}

/** Returns all options that belong to a single start. */
export function startOptions(): string[] {
  return allStarts().flatMap(({ options }) => options);
}

/**
 * Returns the name of the start that the options select; undefined if they leave it open.
 * @throws UsageError if they belong to different starts
 */
export function givenStart(options: InitOptions): string | undefined {
  const given = givenOptions(options);
  const starts = allStarts();
  const hasOtherReader = starts.some(
    ({ readsHosts, options: [selector = ""] }) => readsHosts && given.includes(selector),
  );
  const [first, second] = starts.flatMap((start) => {
    if (start.name === "proxmox" && hasOtherReader) return [];
    const key = start.options.find((each) => given.includes(each));
    return key ? { start, key } : [];
  });
  if (first && second) throw new UsageError(`--${first.key} cannot be used with --${second.key}`);
  const [selector = ""] = first?.start.options ?? [];
  if (first && first.start.name !== "proxmox" && first.key !== selector) {
    throw new UsageError(`--${first.key} requires --${selector}`);
  }
  first?.start.check?.(options);
  const access = accessOptions.find((key) => given.includes(key));
  if (options.lab && access && options.endpoint.join() !== "none") {
    throw new UsageError(`--${access} cannot be used with --lab, which contacts no real host`);
  }
  return first?.start.name;
}

export async function askForSite(folder: string, options: InitOptions, dialog: Dialog): Promise<NewSite> {
  const chosen = givenStart(options) ?? (await askForStart(dialog));
  const start = allStarts().find(({ name }) => name === chosen) as SiteStart;
  start.check?.(options);
  return start.run(folder, options, dialog);
}

async function askForStart({ ask, tell }: Dialog): Promise<string> {
  if (!ask) return "proxmox";
  const starts = allStarts();
  const names = starts.map(({ name }) => name);
  tell("A site can start from:");
  for (const { name, description } of starts) tell(`  ${name.padEnd(12)} ${description}`);
  for (let text = "What do you have?"; ; text = `  must be ${names.join(" or ")}`) {
    const answer = (await ask(`${text} [proxmox]: `)).trim().toLowerCase() || "proxmox";
    if (names.includes(answer)) return answer;
  }
}
