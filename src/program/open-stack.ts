/** The first steps of every stack: reads its state, and connects to the hosts. */

import * as pulumi from "@pulumi/pulumi";
import { type StackFiles, stackFileName } from "../config/load.ts";
import { describe } from "../config/problems.ts";
import type { StoredResources } from "../model/stored-resources.ts";
import { collectResources } from "../operations/guards/deletion-guard.ts";
import { hookLog, whenRegistered } from "../operations/hooks/hooks.ts";
import { readOwnState } from "../operations/hooks/read-state.ts";
import { apiOfRun } from "../operations/hooks/run-api.ts";
import type { ProxmoxApi } from "../proxmox/api.ts";
import { VmControl } from "../proxmox/vms/vm-control.ts";
import { commandRun } from "./command-run.ts";
import { guardCheckout } from "./guards/checkout/checkout-guard.ts";
import { ConditionGuard } from "./guards/condition-guard.ts";
import { checkFlags } from "./guards/flags/check-flags.ts";
import { reportOverrides } from "./guards/overrides.ts";
import { ignoredSettings } from "./guards/settings/ignored-settings.ts";
import { misspelledKeys } from "./guards/settings/misspelled-keys.ts";
import type { ProgramOptions } from "./options.ts";
import { connectGroups, type ProxmoxGroups } from "./proxmox-groups.ts";
import { writtenConfig } from "./read/stack-config.ts";
import { runSteps } from "./run-steps.ts";

export interface OpenedStack {
  options: ProgramOptions;
  /** The state before this run. */
  state: StoredResources;
  proxmox: ProxmoxGroups & { api: ProxmoxApi };
  conditions: ConditionGuard;
  /** The Git checkout of this run, which is stored in the state so that later runs can detect an older checkout. */
  checkout: Awaited<ReturnType<typeof guardCheckout>>;
  /** Settings that override safety checks, which are also stored in the state. */
  guardSettings: ReturnType<typeof reportOverrides>;
  /** Returns the resources that the program has registered since the stack was opened. */
  resources: ReturnType<typeof collectResources>;
}

/**
 * Reads the state, connects to the hosts, and runs the guards that need no plan.
 * @throws pulumi.RunError if a flag, an older checkout, a wrong endpoint or a condition of the cluster forbids the run
 */
export async function openStack(stack: string, files: StackFiles, options: ProgramOptions): Promise<OpenedStack> {
  const { folder, mode, own } = options;
  warnOfSettings(stack, folder);
  const state = await readOwnState();
  await checkFlags(stack, state, options);
  const resources = collectResources(state.urns);
  // Wait for the dependencies of the user's `Cluster` component, because the checks below can need them.
  if (own) await whenRegistered([own.component]);
  const checkout = await guardCheckout(stack, state, options);
  options.signal?.throwIfAborted();
  const proxmox = { ...(await connectGroups(files.shared, state)), api: apiOfRun(files.shared.proxmox) };
  const conditions = new ConditionGuard(stack, state, mode);
  await conditions.checkState(new VmControl(proxmox.api));
  for (const feature of runSteps()) feature.opened?.(options);
  const guardSettings = reportOverrides(files.clusters[stack] ?? files.shared, state, files.shared);
  return { options, state, proxmox, conditions, checkout, guardSettings, resources };
}

function warnOfSettings(stack: string, folder: string): void {
  const ignored = ignoredSettings(stack, pulumi.runtime.allConfig(), (name) => writtenConfig(folder, name));
  for (const warning of ignored) hookLog("warn")(warning);
  // Only look for misspelled keys under the Pulumi CLI. `orrery` reports them itself, once for all stacks.
  for (const problem of commandRun.getStore() ? [] : misspelledKeys(folder, pulumi.getProject())) {
    const isReported =
      problem.file === stackFileName(stack) && ignored.some((text) => text.startsWith(`${problem.path} `));
    if (!isReported) hookLog("warn")(describe(problem));
  }
}
