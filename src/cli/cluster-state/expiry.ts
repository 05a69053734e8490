import { orrery } from "../../config/command-name.ts";
import { noticeDays } from "../../model/credential-renewal.ts";
import { expiryOf, isExpired } from "../../operations/certificates/valid-credentials.ts";
import type { StackOutputs } from "../engine/engine.ts";

const names = ["kubeconfig", "talosconfig"];

/** Reports the credentials in the state that have expired, or expire within a number of days. */
export function expiryNotices(stack: string, outputs: StackOutputs, days = noticeDays): string[] {
  const expired = names.filter((name) => isExpired(outputs[name]));
  const expiring = names.flatMap((name) => {
    const end = expiryOf(outputs[name]);
    if (!end || expired.includes(name) || end.getTime() - Date.now() > days * 86_400_000) return [];
    return `the certificate in the ${name} expires on ${end.toISOString().slice(0, 10)}; \`${orrery(`up ${stack}`)}\` renews it in its last month`;
  });
  if (expired.length === 0) return expiring;
  const [verb, pronoun] = expired.length > 1 ? ["have", "them"] : ["has", "it"];
  const hint = `to renew ${pronoun}, run ${orrery(`up ${stack}`)}`;
  return [`the ${expired.join(" and the ")} in the state ${verb} expired; ${hint}`, ...expiring];
}
