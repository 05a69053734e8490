/** Finds secrets of the catalogue that a stack file has in plain text, even if no add-on uses them yet. */
import { isSecretKey } from "../../catalogue/plan/secret-keys.ts";
import { cli } from "../../config/command-name.ts";
import { stackFileName } from "../../config/load.ts";

/**
 * Returns warnings, which never contain values. Any namespace counts, because Pulumi gives a key without one that of the
 * project.
 * @param written `config` of the stack file
 */
export function plainKeys(stack: string, written: Record<string, unknown>): { message: string; fix: string }[] {
  return Object.entries(written).flatMap(([key, value]) => {
    const name = key.replace(/^.*:/, "");
    // The user's own key can be a switch, such as `alertsEnabled`.
    if (!isSecretKey(name) || typeof value === "object" || /^(true|false|\d{0,3})$/.test(String(value))) return [];
    return {
      message: `${stackFileName(stack)} has the secret ${key} in plain text`,
      fix: `remove it there, revoke it if it has reached Git, and set it with ${cli("pulumi", stack)} config set --secret orrery:${name}`,
    };
  });
}
