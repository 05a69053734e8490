/** Reports placeholders of templates and examples, which nothing replaces in a stack file. */
import { leavesOf } from "./leaves.ts";
import { type Problem, pathOf } from "./problems.ts";

/** Talos, charts and add-ons can have templates of their own. */
const freeText = /atches|annotations|addons/;

const placeholder = /\$\{(?!\s*secrets?\s*[:.])[^}]{0,200}\}|\{\{.{0,200}\}\}|<%.{0,200}%>|^<[\w .-]+>$/;

export function placeholderProblems(value: unknown): Problem[] {
  return leavesOf(value).flatMap(({ leaf, path }) => {
    if (path.some((key) => freeText.test(String(key)))) return [];
    // YAML reads an unquoted `{{ domain }}` as two nested objects, whose only key is in braces.
    const [nested] = String(path.at(-1)).match(/^\{.*\}$/) ?? [];
    const [found] = String(nested ? `{${nested}}` : leaf).match(placeholder) ?? [];
    const place = pathOf(nested ? path.slice(0, -1) : path);
    return found ? [{ path: place, message: `contains the placeholder ${found}`, hint: "write the value itself" }] : [];
  });
}
