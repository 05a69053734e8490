/**
 * Lists the forms (versions of Orrery's own configuration patches) that an old node can have. Up to Orrery 1.5, the
 * state did not name a node's form, so each is tried against the hash of the applied configuration, until the node next
 * changes. Never add a form here: a new one belongs in `src/talos/config/patches/patch-forms.ts`.
 */

import type { ClusterFacts, NodePlan } from "../../src/model/facts.ts";
import { earlierForms, fixedVolumesForm } from "../../src/talos/config/earlier-forms.compat.ts";
import { hasDocuments } from "../../src/talos/config/forms/versions.ts";
import { patchForms } from "../../src/talos/config/patches/patch-forms.ts";
import type { PatchForm } from "../../src/talos/config/types.ts";
import { hasLimitedVolume } from "../../src/talos/config/volume-growth.compat.ts";

interface Guess {
  form: PatchForm;
  /**
   * Whether Pulumi's Talos provider generated the configuration, although `talosctl` now does that for this Talos
   * version.
   * @default false
   */
  isOfProvider?: true;
}

/** Returns the forms that a node can have if the state names none, the newest first. */
export function guessedForms(facts: ClusterFacts, node: NodePlan): Guess[] {
  const [third, second, first] = earlierForms as [PatchForm, PatchForm, PatchForm];
  const forms = [patchForms["v1.5"], ...(hasLimitedVolume(node) ? [fixedVolumesForm] : []), third, second];
  if (!hasDocuments(facts.release.talos)) return [...forms, first].map((form) => ({ form }));
  const ofProvider = facts.configurationVersion ? [second, first] : [];
  return [...forms.map((form) => ({ form })), ...ofProvider.map((form): Guess => ({ form, isOfProvider: true }))];
}
