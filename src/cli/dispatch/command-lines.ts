import { featureParts } from "../../features.ts";
import type { Command } from "../command-line/command.ts";

/** A command's line in the help text, and the function that imports its file. */
export type Line = [summary: string, load: () => Promise<{ default: Command }>];

/** The commands of a feature, by their names. The help text has them after the core's commands under the same heading. */
export type CommandLines = Partial<Record<Heading, Record<string, Line>>>;

type Heading = "Try and set up" | "Maintain nodes and hosts" | "Back up and recover" | "Automate with Git and CI";

export function commandsOfFeatures(): readonly CommandLines[] {
  return featureParts("commands");
}
