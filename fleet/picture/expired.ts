import { orrery } from "../../config/command-name.ts";
import { isExpired } from "../../operations/rotation/valid-credentials.ts";
import type { StackOutputs } from "../engine/engine.ts";

/** Returns what has expired and how to renew it; undefined if nothing has. */
export function expiryProblem(stack: string, outputs: StackOutputs): string | undefined {
  const expired = ["kubeconfig", "talosconfig"].filter((name) => isExpired(outputs[name]));
  if (expired.length === 0) return undefined;
  const [verb, pronoun] = expired.length > 1 ? ["have", "them"] : ["has", "it"];
  const command = orrery(`up ${stack}`);
  return `the ${expired.join(" and the ")} in the state ${verb} expired; to renew ${pronoun}, run ${command}`;
}
