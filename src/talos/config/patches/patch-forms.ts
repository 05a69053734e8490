/**
 * Versions ("forms") of the patches that Orrery generates. Each is a set of flags that reproduces the patches of an
 * Orrery version. A node keeps its form until its configuration changes for another reason.
 */
import type { RecordedForm } from "../../../model/facts.ts";
import type { PatchForm } from "../types.ts";

/** The forms by name, which is stored in the state. The newest form is last, and has no flags. */
export const patchForms = {
  "v1.5": {},
} satisfies Record<string, PatchForm>;

export const currentForm: keyof typeof patchForms = "v1.5";

/** Returns the flags of a form. A name from a newer Orrery gets those of the current form. */
export function flagsOf({ name, hasFixedVolumes }: RecordedForm): PatchForm {
  return { ...(patchForms as Record<string, PatchForm>)[name], ...(hasFixedVolumes && { hasFixedVolumes }) };
}
