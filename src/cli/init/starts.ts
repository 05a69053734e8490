/** Chooses what a new site starts from, and runs the interview for it. */

import { clusterOptions, hostQuestions } from "../../features/import/cli/init/options.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Dialog } from "../command-line/dialog.ts";
import { questions } from "./answers.ts";
import { interview, type NewSite } from "./interview.ts";
import { machineQuestions } from "./machines/options.ts";
import { givenOptions, type InitOptions } from "./options.ts";
import { permanentQuestions } from "./permanent-choices.ts";

type Start = "proxmox" | "machines" | "cluster";

interface StartEntry {
  /** Line in the first question. */
  description: string;
  /** Options that only this start has. The first one selects it. */
  options: string[];
  run(folder: string, options: InitOptions, dialog: Dialog): Promise<NewSite>;
}

const accessOptions = ["endpoint", "fingerprint", "insecure", "create-token"];

const starts: Record<Start, StartEntry> = {
  proxmox: {
    description: "Proxmox VE hosts, on which Orrery creates VMs",
    options: [...accessOptions, "hosts", "image-storage", "disk-storage", "shared-storages", "pool", "bridge"],
    run(_folder, options, dialog) {
      // The lab builds its hosts from the stack files, so there is nothing to read.
      const endpoint = options.lab ? ["none"] : options.endpoint;
      return interview(options, { ...options, endpoint }, dialog);
    },
  },
  machines: {
    description: "empty machines, on which Orrery installs Talos",
    options: ["machines", ...Object.keys(machineQuestions)],
    async run(folder, options, dialog) {
      const { interviewMachines } = await import("./machines/interview.ts");
      return interviewMachines(options.machines, options, dialog, options.lab ? folder : undefined);
    },
  },
  cluster: {
    description: "a running Talos cluster, which Orrery takes over",
    options: Object.keys(clusterOptions),
    async run(folder, options, dialog) {
      refuseNewSettings(options);
      const { askForTalosconfig, interviewCluster } = await import("../../features/import/cli/init/interview.ts");
      const talosconfig = options.talosconfig ?? (await askForTalosconfig(folder, options.lab, dialog));
      return interviewCluster(folder, { ...options, talosconfig }, dialog);
    },
  },
};

function refuseNewSettings(options: InitOptions): void {
  const open: string[] = [...hostQuestions, "cluster", "id"];
  const key = givenOptions(options).find(
    (each) => each in { ...questions, ...permanentQuestions } && !open.includes(each),
  );
  if (key) throw new UsageError(`--${key} has no effect for a running cluster, which keeps its settings; omit it`);
}

/** All options that belong to a single start. */
export const startOptions: string[] = Object.values(starts).flatMap(({ options }) => options);

/**
 * Returns the start that the options select; undefined if they leave it open.
 * @throws UsageError if they belong to different starts
 */
export function givenStart(options: InitOptions): Start | undefined {
  const given = givenOptions(options);
  const [first, second] = (Object.keys(starts) as Start[]).flatMap((start) => {
    // A running cluster can have VMs.
    if (start === "proxmox" && options.talosconfig) return [];
    const key = starts[start].options.find((each) => given.includes(each));
    return key ? { start, key } : [];
  });
  if (first && second) throw new UsageError(`--${first.key} cannot be used with --${second.key}`);
  const [selector = ""] = first ? starts[first.start].options : [];
  if (first && first.start !== "proxmox" && first.key !== selector) {
    throw new UsageError(`--${first.key} requires --${selector}`);
  }
  if (options.talosconfig) refuseNewSettings(options);
  const access = accessOptions.find((key) => given.includes(key));
  if (options.lab && access && options.endpoint.join() !== "none") {
    throw new UsageError(`--${access} cannot be used with --lab, which contacts no real host`);
  }
  return first?.start;
}

export async function askForSite(folder: string, options: InitOptions, dialog: Dialog): Promise<NewSite> {
  return starts[givenStart(options) ?? (await askForStart(dialog))].run(folder, options, dialog);
}

async function askForStart({ ask, tell }: Dialog): Promise<Start> {
  if (!ask) return "proxmox";
  const names = Object.keys(starts) as Start[];
  tell("A site can start from:");
  for (const name of names) tell(`  ${name.padEnd(12)} ${starts[name].description}`);
  for (let text = "What do you have?"; ; text = `  must be ${names.join(" or ")}`) {
    const answer = (await ask(`${text} [proxmox]: `)).trim().toLowerCase() || "proxmox";
    const start = names.find((name) => name === answer);
    if (start) return start;
  }
}
