/** Warns about the user's Services without an address, and routes without a parent. They do not count as health. */

import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { observe } from "../../../model/observation.ts";
import type { SharedAnswers } from "../../../operations/clients/shared-answers.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import { readStranded } from "../../../operations/references/stranded.ts";

export async function strandedObjects({ kubectl }: SharedAnswers, addons: readonly AddonPlan[]): Promise<string[]> {
  const own = addons.flatMap(({ objectsBefore, objects }): KubernetesObject[] => [...objectsBefore, ...objects]);
  const found = await observe(() => readStranded(kubectl, own));
  return found.isKnown ? found.value : [`cannot check Services and routes: ${foreignText().line(found.reason)}`];
}
