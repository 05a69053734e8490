import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../../../config/command-name.ts";
import { refusals, warnings } from "../../../model/findings.ts";
import { types } from "../../../model/resource-types.ts";
import { enforceOnPlan } from "../../../operations/guards/plan-verdicts.ts";
import type { ClusterRun } from "../../../program/cluster/run.ts";
import { earlierKeysIn, earlierKeysName } from "../operations/earlier-keys.ts";

/** Has no effect, except that the state keeps its outputs. */
class EarlierKeysRecord extends pulumi.ComponentResource {
  constructor(outputs: pulumi.Inputs) {
    super(types.earlierKeys, earlierKeysName);
    this.registerOutputs(outputs);
  }
}

/** Keeps what `recover --new-keys` has stored, and refuses to install nodes with the keys that it replaces. */
export async function keepEarlierKeys(stack: string, { deployed, mode }: ClusterRun): Promise<void> {
  const record = earlierKeysIn(deployed.resources);
  if (!record || mode.kind === "destroy") return;
  new EarlierKeysRecord({ ...record, passwords: pulumi.secret(record.passwords) });
  const text = `cluster ${stack} is getting new keys; to finish that, run ${orrery(`recover ${stack} --new-keys --key <file>`)}`;
  const reminders = record.step === "building" && mode.kind !== "recover" ? warnings(text) : [];
  await enforceOnPlan(stack, "unfinished-keys", record.step === "deleting" ? refusals(text) : reminders);
}
