import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { hasCredentials, stackVariables, type Variables } from "../../machines/proxmox/credentials.ts";
import { sharedStack } from "../../stacks/names.ts";
import type { Get } from "../doctor/findings.ts";
import type { EngineStack, StackOutputs } from "../engine/engine.ts";
import { hasProxmoxKeys } from "../project/stack-secrets.ts";
import type { StackRun } from "../run/stack-run.ts";
import { clusterDetails } from "./cluster-details.ts";
import { readDataCenter } from "./data-center.ts";

/** Adds what only the JSON document of `status` has to the outcome of a stack. */
export async function addDetails(run: StackRun, stack: EngineStack | undefined, outputs: StackOutputs): Promise<void> {
  const { outcome, plan, fleet } = run;
  if (run.stack === sharedStack) {
    outcome.dataCenter = await readDataCenter(fleet.selection.files.shared, () => connect(run));
  }
  if (!plan) return;
  const summary = outcome.summary?.kind === "cluster" ? outcome.summary : undefined;
  const { after } = plan.config;
  // The other stack reports its own failure.
  const predecessor = after && summary ? await fleet.engine.open(after).catch(() => undefined) : undefined;
  const { kubeconfig, talosconfig } = outputs;
  const releases = { release: stack?.deployed.release, predecessor: predecessor?.deployed.release };
  outcome.details = clusterDetails(plan, { summary, ...releases, kubeconfig, talosconfig }, Date.now());
}

export async function connect({ fleet: { engine, selection } }: StackRun): Promise<Get> {
  const { proxmox } = selection.files.shared;
  let config: Variables = {};
  if (hasProxmoxKeys(selection.texts[sharedStack] ?? "")) {
    const values: Record<string, { value?: string }> = JSON.parse(
      await engine.run(sharedStack, ["config", "--show-secrets", "--json"]),
    );
    config = Object.fromEntries(Object.entries(values).map(([key, { value }]) => [key, value]));
  }
  const env = { ...process.env, ...stackVariables(process.env, config, proxmox.endpoint) };
  if (!hasCredentials(env)) throw new Error("PROXMOX_VE_API_TOKEN is not set");
  if (!env.PROXMOX_VE_ENDPOINT && !proxmox.endpoint) throw new Error("PROXMOX_VE_ENDPOINT is not set");
  const api = new ProxmoxApi(proxmox, env);
  return (path) => api.call("GET", path);
}
