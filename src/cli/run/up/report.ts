/** The last steps of `up`, which add the health and the warnings of a cluster to the outcome. */
import type { Deployed } from "../../../model/facts.ts";
import { revealed } from "../../../model/secret-marks.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { deployedOf } from "../../state/deployed.ts";
import type { StackRun } from "../stack-run.ts";
import { reportOutdatedFiles, statusOfFeatures } from "../status/feature-status.ts";
import { addRemaining } from "../status/pending-settings.ts";
import { addPlatform } from "../status/platform.ts";

export async function reportResult(run: StackRun, stack: EngineStack): Promise<void> {
  if (run.isShutDown) return;
  for (const part of statusOfFeatures()) await part.settleUp?.(run, stack);
  await reportCluster(run, stack);
  await reportFeatures(run, stack);
}

/** Reports the health of the add-ons, the settings that are not in effect, and the files that Git lacks. */
async function reportCluster(run: StackRun, stack: EngineStack): Promise<void> {
  if (!run.plan) return;
  const { engine, request } = run.context;
  const state = run.touched ? await engine.readState(run.stack) : undefined;
  const deployed = state ? deployedOf(state) : stack.deployed;
  let decrypted: Promise<Deployed> | undefined;
  const configurationOf = async (node: string): Promise<string | undefined> => {
    const { storedConfiguration } = await import("../../../operations/pending-settings/machine-configuration.ts");
    decrypted ??= stack.state.read({ showSecrets: true }).then((each) => deployedOf(revealed(each)));
    return storedConfiguration(await decrypted, node);
  };
  await Promise.all([
    addPlatform(run, stack, deployed),
    addRemaining(run, clusterInState(deployed), deployed, { configurationOf }),
  ]);
  if (!request.push) await reportOutdatedFiles(run);
}

/** Runs the features' last steps of `up`. `recover` calls this too, without the steps before it. */
export async function reportFeatures(run: StackRun, stack: EngineStack): Promise<void> {
  for (const part of statusOfFeatures()) await part.finishUp?.(run, stack);
}
