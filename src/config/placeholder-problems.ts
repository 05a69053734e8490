/** Reports placeholders of templates and examples, which nothing replaces in a stack file. */
import { leavesOf } from "./leaf-values.ts";
import { type Problem, pathOf } from "./problems.ts";

/**
 * Keys whose content is not checked: all kinds of patches, annotations and add-ons. Talos, charts and controllers have
 * their own templates, so text such as `{{ name }}` can be intended there.
 */
const keyWithTemplates = /[pP]atches|annotations|addons/;

const placeholder = /\$\{(?!\s*secrets?\s*[:.])[^}]{0,200}\}|\{\{.{0,200}\}\}|<%.{0,200}%>|^<[\w .-]+>$/;

export function placeholderProblems(value: unknown): Problem[] {
  return leavesOf(value).flatMap(({ leaf, path }) => {
    if (path.some((key) => keyWithTemplates.test(String(key)))) return [];
    // YAML reads an unquoted `{{ domain }}` as two nested objects, whose only key is in braces.
    const [nested] = String(path.at(-1)).match(/^\{.*\}$/) ?? [];
    const [found] = String(nested ? `{${nested}}` : leaf).match(placeholder) ?? [];
    const place = pathOf(nested ? path.slice(0, -1) : path);
    return found ? [{ path: place, message: `contains the placeholder ${found}`, hint: "write the value itself" }] : [];
  });
}
