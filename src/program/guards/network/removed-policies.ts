import type { AddonPlan } from "../../../addons/addon.ts";
import { exemptNamespaces } from "../../../catalogue/network-policies.ts";
import type { Deployed } from "../../../model/facts.ts";

/**
 * Warns if the add-on network-policies can block other add-ons during its removal.
 * Pulumi deletes last, so a removed policy still applies to the pods that the same `up` waits for.
 */
export function leavingPolicyWarnings(addons: readonly AddonPlan[], deployed: Pick<Deployed, "resources">): string[] {
  if (addons.some(({ name }) => name === "network-policies")) return [];
  const exempt = exemptNamespaces(deployed.resources.objects());
  const blocked = addons.filter(({ namespace }) => exempt && !exempt.includes(namespace.name));
  if (blocked.length === 0) return [];
  return [
    `network-policies is removed at the end of \`up\`, and until then can keep ${blocked.map(({ name }) => name).join(", ")} from starting; ` +
      "keep it enabled in this `up`, and remove it in the next one",
  ];
}
