/**
 * Finds labels that only select an add-on together with another one. To install it anyway would change deployed clusters:
 * monitoring replaces their control planes.
 */
import { catalogue } from "../../catalogue/addons/index.ts";
import { isChosen } from "../../catalogue/plan/addon-selection.ts";
import { type ClusterConfig, pathOf } from "../../config/index.ts";
import { mergeAddons } from "../plan/downstream/addons.ts";

export function partialLabelWarnings(config: ClusterConfig): string[] {
  const { clusters = {}, addons: common = {} } = config.downstream ?? {};
  return [
    ...warningsAt([], config),
    ...Object.entries(clusters).flatMap(([name, { labels, addons }]) =>
      warningsAt(["downstream", "clusters", name], { labels, addons: mergeAddons(common, addons) }),
    ),
  ];
}

function warningsAt(keys: string[], config: Pick<ClusterConfig, "addons" | "labels">): string[] {
  const chosen = catalogue().filter((addon) => isChosen(addon, config));
  return catalogue()
    .filter((addon) => !(addon.name in config.addons) && !chosen.includes(addon))
    .flatMap(({ name, selectedBy = [] }) =>
      selectedBy.flatMap((set) => {
        // The first label stands for the add-on. The others have their own meaning, as `fluxcd` does.
        const [first, ...others] = Object.keys(set);
        if (!first || config.labels[first] !== set[first]) return [];
        return (
          `${pathOf([...keys, "labels", first])} does not select the add-on ${name} without the label ${others.join(" and ")}; ` +
          `set ${pathOf([...keys, "addons", name])} to true to install it, or to false to keep only the label`
        );
      }),
    );
}
