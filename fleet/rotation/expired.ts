/** Commands for a cluster whose client certificates in the state have expired. Only an `up` renews those. */
import { X509Certificate } from "node:crypto";
import { credentialsIn, issueTalosClient, pemOf, withCredentials } from "../../operations/rotation/certificates.ts";
import { fetchKubeconfig } from "../../operations/rotation/fetch-kubeconfig.ts";
import { fleetCommand } from "../command-line/arguments.ts";
import type { EngineStack, StackOutputs } from "../engine/engine.ts";
import type { StackRun } from "../run/stack-run.ts";
import { resourcesOf } from "../state/format.ts";
import { authorityIn } from "./state-edits.ts";

/** Time for the control planes to issue a kubeconfig. */
const answerMs = 30_000;

export function isExpired(config: unknown): boolean {
  try {
    return new X509Certificate(pemOf(credentialsIn(String(config)).crt)).validToDate.getTime() < Date.now();
  } catch {
    // The stack `shared` has no credentials.
    return false;
  }
}

/** Returns what has expired and how to renew it; undefined if nothing has. */
export function expiryProblem({ stack, fleet }: StackRun, outputs: StackOutputs): string | undefined {
  const expired = ["kubeconfig", "talosconfig"].filter((name) => isExpired(outputs[name]));
  if (expired.length === 0) return undefined;
  const [verb, pronoun] = expired.length > 1 ? ["have", "them"] : ["has", "it"];
  const command = fleetCommand("up", [stack], fleet.request);
  return `the ${expired.join(" and the ")} in the state ${verb} expired; to renew ${pronoun}, run ${command}`;
}

/**
 * Returns outputs with new credentials for this machine instead of expired ones. The state does not change. A restore
 * needs them, because no `up` succeeds before it.
 */
export async function withValidCredentials(stack: EngineStack, outputs: StackOutputs) {
  const { release, nodes } = stack.deployed;
  const talos = release?.talos ?? "";
  const valid = { ...outputs };
  if (isExpired(outputs.talosconfig)) {
    const resources = resourcesOf(await stack.state.read({ showSecrets: true }));
    const client = await issueTalosClient(authorityIn(resources, "talos"), talos);
    valid.talosconfig = withCredentials(String(outputs.talosconfig), client);
  }
  if (isExpired(outputs.kubeconfig)) {
    const controlPlanes = [...nodes].flatMap(([name, { address, role }]) =>
      address && role === "controlplane" ? { name, address, role } : [],
    );
    const cluster = {
      name: stack.name,
      talos,
      nodes: controlPlanes,
      talosconfig: async () => String(valid.talosconfig),
    };
    valid.kubeconfig = await fetchKubeconfig(cluster, AbortSignal.timeout(answerMs)).catch(() => outputs.kubeconfig);
  }
  return valid;
}
