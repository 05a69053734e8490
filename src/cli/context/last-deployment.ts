/**
 * Detects an outdated state by comparing its serial number with the one recorded in the cluster, for commands that act
 * before the program or without it.
 */

import { readFileSync } from "node:fs";
import { requireCredential } from "../../model/credentials.ts";
import { enforceFindings, refusals } from "../../model/findings.ts";
import { observe } from "../../model/observation.ts";
import {
  olderStateProblem,
  readLastDeployment,
  recordSerial,
  type SerialAccess,
} from "../../operations/guards/cluster-serial.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import { clusterFiles, hasClusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import { RefusedError } from "../conditions/condition-reader.ts";
import { requireSavedSerial } from "../conditions/stack-records.ts";
import type { EngineStack } from "../engine/engine.ts";
import { serialOf } from "../state/serial.ts";

/**
 * Asks the cluster, or a saved copy of the state while Kubernetes is down.
 * @throws RefusedError if another copy of the state has deployed the cluster since
 */
export async function requireLastDeployed(stack: EngineStack | undefined): Promise<void> {
  if (!stack?.deployed.isBootstrapped) return;
  const last = await readLastDeployment(await accessTo(stack));
  enforceFindings("state", refusals(olderStateProblem(stack.name, serialOf(stack.opened), last)), RefusedError);
  if (!last.isKnown) await requireSavedSerial(stack);
}

/** Returns 0 if the stack has no cluster that answers. */
export async function clusterSerialOf(stack: EngineStack): Promise<number> {
  const last = stack.deployed.hasSecrets ? await readLastDeployment(await accessTo(stack)) : undefined;
  return last?.isKnown ? last.value.serial : 0;
}

/** Records the state's current serial in the cluster. If the cluster does not answer, the next `up` records it. */
export async function publishSerial(stack: EngineStack): Promise<void> {
  const serial = serialOf(await stack.state.read());
  if (stack.deployed.hasSecrets && serial) await recordSerial(await accessTo(stack), serial);
}

/** Prefers the saved credentials, because decrypting a state takes longer than the request. */
async function accessTo(stack: EngineStack): Promise<SerialAccess> {
  const { name, engine, opened, deployed } = stack;
  let decrypted: Promise<ClusterState> | undefined;
  const read = (): Promise<ClusterState> => (decrypted ??= ClusterState.read(stack));
  const talosconfig = async (): Promise<string> => requireCredential(await (await read()).talosconfig(), "talosconfig");
  // The command reports a state that it cannot decrypt.
  const stored = async (): Promise<string | undefined> => {
    const state = await observe(read);
    return state.isKnown ? (state.value.outputs.kubeconfig as string | undefined) : undefined;
  };
  const kubeconfig = hasClusterFiles(engine.folders, name, opened)
    ? readFileSync(clusterFiles(engine.folders, name).kubeconfig, "utf8")
    : await stored();
  return { kubeconfig, cluster: { ...clusterInState(deployed, name), talosconfig } };
}
