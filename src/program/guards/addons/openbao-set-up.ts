/**
 * Warns if an edit of the setting `selfSetUp` changes OpenBAO's certificate roles, because OpenBAO only applies it at
 * its first start. It compares with the state, because Orrery has no login to read the live roles.
 */
import { isDeepStrictEqual } from "node:util";
import type { AddonPlan } from "../../../addons/addon.ts";
import { openbaoNames } from "../../../catalogue/openbao/server.ts";
import { certificateRolesIn } from "../../../catalogue/openbao/set-up.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";

export function openbaoSetUpWarnings(addons: readonly AddonPlan[], { resources }: Deployed): string[] {
  const wanted = rolesOf(addons.flatMap(({ objectsBefore }) => objectsBefore));
  const before = wanted && rolesOf(resources.objects());
  if (!wanted || !before) return [];
  const steps = [...new Set([...wanted.keys(), ...before.keys()])].flatMap((role) => {
    const domains = wanted.get(role);
    if (!domains) return `delete the AppRole, policy and PKI role ${role}`;
    if (!before.has(role)) return `create the AppRole, policy and PKI role ${role}`;
    return isDeepStrictEqual(domains, before.get(role)) ? [] : `set allowed_domains=${domains} on pki/roles/${role}`;
  });
  if (steps.length === 0) return [];
  return [
    `add-on openbao: \`selfSetUp\` only applies at the first start, so make this change in OpenBAO as the user admin: ${steps.join("; ")}. The ConfigMap ${openbaoNames.setUpMap} has the requests, and later runs do not repeat this warning`,
  ];
}

function rolesOf(objects: readonly object[]): Map<string, string[]> | undefined {
  const map = objects.find((each) => valueAt(each, ["metadata", "name"]) === openbaoNames.setUpMap);
  return certificateRolesIn(valueAt(map, ["data", "set-up.json"]));
}
