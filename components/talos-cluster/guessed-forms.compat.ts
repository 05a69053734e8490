/**
 * Lists the forms of patches that an old node can have.
 * Up to Orrery 1.5, the record of a node did not name the form of its patches. The search for it ends with the node's
 * next change. Never add a form here: a new one belongs in `src/talos/config/patches/patch-forms.ts`.
 */

import type { ClusterFacts, NodePlan } from "../../src/model/facts.ts";
import { earlierForms, fixedVolumesForm } from "../../src/talos/config/earlier-forms.compat.ts";
import { hasDocuments } from "../../src/talos/config/forms/versions.ts";
import { patchForms } from "../../src/talos/config/patches/patch-forms.ts";
import type { PatchForm } from "../../src/talos/config/types.ts";
import { hasLimitedVolume } from "../../src/talos/config/volume-growth.compat.ts";

interface Guess {
  form: PatchForm;
  /** Whether the provider has generated it, although `talosctl` now does for this version of Talos. @default false */
  isOfProvider?: true;
}

/** Returns the forms that a node without a record can have, the newest first. */
export function guessedForms(facts: ClusterFacts, node: NodePlan): Guess[] {
  const [third, second, first] = earlierForms as [PatchForm, PatchForm, PatchForm];
  const forms = [patchForms["v1.5"], ...(hasLimitedVolume(node) ? [fixedVolumesForm] : []), third, second];
  if (!hasDocuments(facts.release.talos)) return [...forms, first].map((form) => ({ form }));
  const ofProvider = facts.configurationVersion ? [second, first] : [];
  return [...forms.map((form) => ({ form })), ...ofProvider.map((form): Guess => ({ form, isOfProvider: true }))];
}
