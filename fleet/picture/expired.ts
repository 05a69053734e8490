/** Commands for a cluster whose client certificates in the state have expired. Only an `up` renews those. */

import { X509Certificate } from "node:crypto";
import { orrery } from "../../config/command-name.ts";
import { credentialsIn, issueTalosClient, pemOf, withCredentials } from "../../operations/rotation/certificates.ts";
import type { StackOutputs } from "../engine/engine.ts";
import { type ExportedState, resourcesOf } from "../state/format.ts";
import { authorityIn } from "../state/key-edits.ts";

export function isExpired(config: unknown): boolean {
  try {
    return new X509Certificate(pemOf(credentialsIn(String(config)).crt)).validToDate.getTime() < Date.now();
  } catch {
    // The stack `shared` has no credentials.
    return false;
  }
}

/** Returns what has expired and how to renew it; undefined if nothing has. */
export function expiryProblem(stack: string, outputs: StackOutputs): string | undefined {
  const expired = ["kubeconfig", "talosconfig"].filter((name) => isExpired(outputs[name]));
  if (expired.length === 0) return undefined;
  const [verb, pronoun] = expired.length > 1 ? ["have", "them"] : ["has", "it"];
  const command = orrery(`up ${stack}`);
  return `the ${expired.join(" and the ")} in the state ${verb} expired; to renew ${pronoun}, run ${command}`;
}

/**
 * Returns a talosconfig, with a new certificate for this machine if its own has expired. The state does not change. A
 * restore needs it, because no `up` succeeds before it.
 * @param state with secrets in plain text
 */
export async function validTalosconfig(stored: unknown, state: ExportedState): Promise<string | undefined> {
  if (typeof stored !== "string") return undefined;
  if (!isExpired(stored)) return stored;
  return withCredentials(stored, issueTalosClient(authorityIn(resourcesOf(state), "talos")));
}
