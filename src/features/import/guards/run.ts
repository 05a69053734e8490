import type { RunSteps } from "../../../program/run-steps.ts";
import { keepNodesUnchanged } from "./running-import.ts";

export default {
  opened({ mode }) {
    if (mode.kind === "import") keepNodesUnchanged(mode.controlPlane);
  },
} satisfies RunSteps;
