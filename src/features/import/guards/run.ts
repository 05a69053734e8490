import type { RunSteps } from "../../../program/run-steps.ts";
import { keepNodesUnchanged } from "./running-import.ts";

export default {
  opened({ importing }) {
    if (importing) keepNodesUnchanged(importing.controlPlane);
  },
} satisfies RunSteps;
