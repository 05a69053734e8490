/**
 * Reports device selectors in patches that also match VLANs, which have the MAC address of their port. Talos applies an
 * entry to every link that it matches, including the links that the entry has created. A `LinkAliasConfig` only matches
 * physical links.
 * Source: github.com/siderolabs/talos, v1.14.1: device_config.go and link_alias_config.go in
 * internal/app/machined/pkg/controllers/network.
 */
import { isDeepStrictEqual } from "node:util";
import type { Problem } from "../../../config/problems.ts";
import { isDeletion, isWritten, listAt, type PlacedPatch, type Plain } from "../patches/stack-patches.ts";
import { type Check, entriesAt, type MachineConfigProblem } from "./subject.ts";

const interfaces = "machine.network.interfaces";
const stacks = "also matches the VLANs that it adds, so Talos would stack more VLANs on them";
const hint = "set `physical: true` in the selector, or name the link with `interface`";

/** Only warns, because running nodes might have such a selector. `stackedVlanProblem` refuses a new one. */
export const vlanSelectors: Check = ({ patches, documents, main }) => {
  const hasAnyVlan = listAt(main, interfaces).some(hasVlans) || documents.some(({ kind }) => kind === "VLANConfig");
  if (!hasAnyVlan) return [];
  return patches.filter(isWritten).flatMap(({ path, content }) =>
    listAt(content, interfaces).flatMap((link, index): MachineConfigProblem[] => {
      if (isDeletion(link) || !matchesVlans(link)) return [];
      const message = hasVlans(link) ? stacks : "also matches any VLAN of its port, which would get the same settings";
      return [{ path: `${path}.${interfaces}[${index}].deviceSelector`, message, hint, isWarning: true }];
    }),
  );
};

/** Returns the entries that stack VLANs in the patches of a node. */
export function stackingEntries(patches: readonly PlacedPatch[]): Problem[] {
  return patches
    .filter(isWritten)
    .flatMap(({ path, content }) =>
      listAt(content, interfaces).flatMap((link, index) =>
        isStacking(link) ? { path: `${path}.${interfaces}[${index}].deviceSelector`, message: stacks, hint } : [],
      ),
    );
}

/** Rejects an entry that stacks VLANs, unless the running configuration already has its selector. */
export function stackedVlanProblem(running: readonly Plain[], next: readonly Plain[]): string | undefined {
  const known = stackingSelectors(running);
  const added = stackingSelectors(next).find((selector) => !known.some((each) => isDeepStrictEqual(each, selector)));
  return added ? `the deviceSelector ${JSON.stringify(added)} of a patch ${stacks}; ${hint}` : undefined;
}

function stackingSelectors(documents: readonly Plain[]): unknown[] {
  const links = documents.flatMap((document) => listAt(document, interfaces));
  return links.filter(isStacking).map(({ deviceSelector }) => deviceSelector);
}

function isStacking(link: Plain): boolean {
  return !isDeletion(link) && hasVlans(link) && matchesVlans(link);
}

function hasVlans(link: Plain): boolean {
  return listAt(link, "vlans").length > 0;
}

/** Returns whether a selector also matches VLANs. They lack their port's permanent address, driver and bus path. */
function matchesVlans(link: Plain): boolean {
  const terms = entriesAt(link, "deviceSelector").filter(([, value]) => value !== "" && value !== null);
  return terms.length > 0 && terms.every(([key, value]) => key === "hardwareAddr" || value === false || value === "*");
}
