import { readFile } from "node:fs/promises";
import type { Deployed } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import type { RemainingOptions } from "../../../operations/pending-settings/checks.ts";
import { describeRemaining } from "../../../operations/pending-settings/finding.ts";
import { proxmoxOf } from "../../engine/proxmox.ts";
import type { StackRun } from "../stack-run.ts";
import { readyAmong } from "./platform.ts";

/**
 * Finds the settings that are deployed but not in effect, stores them in `summary.remaining`, and warns about them.
 * They do not count for the health of the cluster.
 * @param state of the stack; after an `up`, the state that this `up` has written
 * @param afterUp access to the configurations that are encrypted in that state. @default no `up` has run
 */
export async function addRemaining(
  { stack, plan, outcome, context }: StackRun,
  running: RemainingOptions["cluster"],
  state: Deployed,
  afterUp?: Pick<RemainingOptions, "configurationOf">,
): Promise<void> {
  const { summary, warnings } = outcome;
  if (summary?.kind !== "cluster" || !summary.nodes.some(({ name }) => readyAmong(summary.nodes)(name))) return;
  // Imported on demand, because they load the Pulumi SDK.
  const { readRemaining } = await import("../../../program/read/pending-settings.ts");
  const { isWarnedByProgram } = await import("../../../operations/pending-settings/checks.ts");
  const { VmControl } = await import("../../../proxmox/vms/vm-control.ts");
  // Without credentials for Proxmox VE, `status` still compares the cores and the memory.
  const api = plan?.facts.nodes.some(({ vm }) => vm)
    ? await observe(() => proxmoxOf(context.engine, stack, context.selection.files.shared.proxmox))
    : undefined;
  const name = plan?.facts.name ?? running.name;
  // `up` reads the state without its secrets.
  const cluster = { ...running, name, talosconfig: () => readFile(summary.talosconfig, "utf8") };
  const deployed = afterUp ? undefined : state;
  const remaining = await readRemaining({
    stack,
    cluster,
    plan,
    deployed,
    state,
    ...afterUp,
    vms: api?.isKnown ? new VmControl(api.value) : undefined,
  });
  if (remaining.length > 0) summary.remaining = remaining;
  const hasRun = context.request.verb === "up" && !outcome.upToDate;
  warnings.push(...remaining.filter((each) => !hasRun || !isWarnedByProgram(each)).map(describeRemaining));
}
