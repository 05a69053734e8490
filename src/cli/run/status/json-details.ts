import { observe } from "../../../model/observation.ts";
import { sharedStack } from "../../../program/names.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import type { Get } from "../../doctor/findings.ts";
import { proxmoxOf } from "../../engine/proxmox.ts";
import { clusterDetails } from "../../summary/cluster-details.ts";
import { readDataCenter } from "../../summary/data-center.ts";
import type { StackRun } from "../stack-run.ts";

/** Adds the fields that only `status --json` prints to the outcome of a stack. */
export async function addDetails(run: StackRun, clusterState: ClusterState | undefined): Promise<void> {
  const { outcome, plan, context } = run;
  if (run.stack === sharedStack) {
    outcome.dataCenter = await readDataCenter(context.selection.files.shared, (host) => connect(run, host));
  }
  if (!plan) return;
  const summary = outcome.summary?.kind === "cluster" ? outcome.summary : undefined;
  const { after } = plan.config;
  const opened = after && summary ? await observe(() => context.engine.open(after)) : undefined;
  const predecessor = opened?.isKnown ? opened.value : undefined;
  const { kubeconfig, talosconfig } = clusterState?.outputs ?? {};
  const releases = { release: clusterState?.deployed.release, predecessor: predecessor?.deployed.release };
  const states = { deployed: clusterState?.deployed, earlier: predecessor?.deployed };
  outcome.details = clusterDetails(
    plan,
    { summary, stored: clusterState?.stored, ...releases, ...states, kubeconfig, talosconfig },
    Date.now(),
  );
  // Without that state, a new release would seem to be missing there, and a new chart would seem to be due.
  const { soak, pending } = outcome.details;
  if (opened?.isKnown === false && soak && pending.length > 0) soak.waiting = `the stack ${after} cannot be read`;
}

export async function connect({ context: { engine, selection } }: StackRun, host?: string): Promise<Get> {
  const api = await proxmoxOf(engine, sharedStack, selection.files.shared.proxmox);
  return (path) => api.of(host).call("GET", path);
}
