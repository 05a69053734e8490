import { withoutLock } from "../../src/operations/clients/operation.ts";
import { gateOnly } from "../../src/operations/gate/node-changes.ts";

const nothing = async () => {};

/** The collaborators of an operation that a test runs alone. */
export const alone = {
  ...gateOnly,
  lock: withoutLock,
  beforeRepair: nothing,
  describeDrains: nothing,
  describeEdit: nothing,
  pairProblem: nothing,
  warn: () => {},
  isStarted: () => false,
  isCovered: () => false,
  bootImages: { findIdle: nothing, boot: nothing },
  volumeCordon: { check: nothing },
};
