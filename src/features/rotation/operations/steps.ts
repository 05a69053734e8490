/** Common parts of the rotations of both APIs. */

import type { Credentials } from "../../../operations/certificates/certificates.ts";
import type { Step } from "../../../operations/certificates/rotation-record.ts";
import type { OperationOptions } from "../../../operations/clients/operation.ts";
import type { NodeAddress, Talosctl } from "../../../operations/clients/talosctl.ts";
import { changedPathsOf } from "../../../talos/config/configuration-diff.ts";
import { type Change, configurationAfter } from "./authority-changes.ts";

export interface StepOptions extends Omit<OperationOptions, "machineConfiguration"> {
  change: Change;
  /** Address of the Kubernetes API. */
  endpoint: string;
}

/** The steps of one API. Each can run again after an interruption at any point. */
export interface Steps {
  /** Steps in their order, with their descriptions. */
  readonly all: Partial<Record<Step, string>>;
  /** Returns credentials that work from the end of this step to the end of the next one. */
  run(step: Step): Promise<Credentials>;
}

/** Gives a node its configuration for a step, unless it has it already. Talos applies it without a reboot. */
export async function applyStep(
  step: Exclude<Step, "restart">,
  node: NodeAddress,
  change: Change,
  talosctl: Talosctl,
): Promise<void> {
  const running = await talosctl.machineConfiguration(node);
  const wanted = configurationAfter(step, running, change);
  if (changedPathsOf(running, wanted).length === 0) return;
  await talosctl.applyConfiguration(node, wanted, ["--mode", "auto"]);
}
