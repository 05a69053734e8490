/**
 * Fails an update in which a changed add-on has failed. A resource hook cannot do that: its error would stop the later
 * steps, which the add-on may need in order to start.
 */
import * as pulumi from "@pulumi/pulumi";
import type { CauseHooks } from "../../src/addons/delivery/cause-hooks.ts";
import { observe } from "../../src/model/observation.ts";
import { whenRegistered } from "../../src/operations/hooks/hooks.ts";
import { statusLog } from "../../src/operations/hooks/status-log.ts";
import { failAfterPlan } from "../../src/operations/sdk-patches/late-failure.ts";

interface FinalCheck extends Pick<CauseHooks, "failures"> {
  resources: pulumi.Resource[];
}

const checks = new WeakMap<pulumi.Resource, FinalCheck>();

export function setFinalCheck(platform: pulumi.Resource, check: FinalCheck): void {
  checks.set(platform, check);
}

/**
 * Fails the update if a changed add-on does not pass its final check.
 * Must be called after the nodes have changed. The update still finishes all its steps, and stores its outputs.
 */
export async function checkChangedAddons(platform: pulumi.Resource): Promise<void> {
  const check = checks.get(platform);
  if (!check || pulumi.runtime.isDryRun()) return;
  // If a resource has failed, skip the check, because Pulumi has already reported the failure.
  if (!(await observe(() => whenRegistered(check.resources))).isKnown) return;
  for (const text of await check.failures(statusLog(platform))) failAfterPlan(text);
}
