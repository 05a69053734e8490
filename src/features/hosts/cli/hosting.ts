import type { ProjectRequest } from "../../../cli/command-line/arguments.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { featureParts } from "../../../features.ts";
import type { ManagedMachines } from "../operations/managed-machines.ts";

/** Gives the host commands access to clusters without a stack. Both members return undefined for any other cluster. */
export interface Hosting extends ManagedMachines {
  /** Returns the cluster whose nodes `reboot` restarts. */
  toReboot(project: string, name: string): Rebootable | undefined;
  /** Returns what `resume` runs, which prints its result and returns the exit code. */
  toResume(project: string, name: string): Resume | undefined;
}

type Resume = (request: ProjectRequest & { json: boolean }, terminal: Terminal) => Promise<number>;

interface Rebootable {
  /** Stack of the cluster that manages it. */
  stack: string;
  cluster: string;
  reboot(request: NodeChoice, terminal: Terminal, steps: RebootSteps): Promise<void>;
}

export type NodeChoice = ProjectRequest & { nodes: string[]; host?: string; powerCycle?: boolean };

export type RebootSteps = Record<"before" | "after", (node: string) => void>;

/** Returns the first answer of the features. */
export function findManaged<Found>(ask: (names: Hosting) => Found | undefined): Found | undefined {
  return featureParts<Hosting>("hosting").map(ask).find(Boolean);
}
