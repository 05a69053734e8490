import { featureParts } from "../../features.ts";
import type { Command } from "../command-line/command.ts";
import type { FurtherStart } from "../init/site-start.ts";

/** A command's line in the help text, and the function that imports its file. */
export type Line = [summary: string, load: () => Promise<{ default: Command }>];

export type Heading =
  | "Get started"
  | "Try and set up"
  | "Change clusters"
  | "Inspect and connect"
  | "Maintain nodes and hosts"
  | "Back up and recover"
  | "Automate with Git and CI";

/** Commands of a feature that follow each other in the help text. */
export interface CommandLines extends FurtherStart {
  heading: Heading;
  /** The core's command under that heading that follows them. @default they come last */
  before?: string;
  /** By the name of the command. */
  lines: Record<string, Line>;
}

/** Returns the core's commands under a heading together with those of the features, in the order of the help text. */
export function withFeatureCommands(heading: string, own: Record<string, Line>): [name: string, line: Line][] {
  const added = featureParts<CommandLines[]>("commands")
    .flat()
    .filter((each) => each.heading === heading);
  const addedBefore = (name?: string): [string, Line][] =>
    added
      .filter(({ before = "" }) => (Object.hasOwn(own, before) ? before : undefined) === name)
      .flatMap(({ lines }) => Object.entries(lines));
  return [...Object.entries(own).flatMap((entry) => [...addedBefore(entry[0]), entry]), ...addedBefore()];
}
