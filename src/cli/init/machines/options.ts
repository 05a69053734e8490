import type { Question } from "../answers.ts";

/** The questions that only machines in maintenance mode have. Their defaults follow from the machines. */
export const machineQuestions = {
  disks: {
    description: "disk for Talos, and <address>=<disk> for each machine that differs",
    value: "disks",
    suggest: () => undefined,
  },
  "control-planes": {
    description: "machines that become control plane nodes",
    value: "addresses",
    suggest: () => undefined,
  },
  extensions: { description: "system extensions of the machines, or none", value: "names", suggest: () => undefined },
} satisfies Record<string, Question>;
