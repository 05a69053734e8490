/**
 * Warns about a label that has no effect because its add-on also needs a second label. Orrery only warns, because
 * installing the add-on anyway would change deployed clusters: enabling monitoring replaces downstream control planes.
 */

import { mergeAddons } from "../../../addons/merge.ts";
import { isChosen } from "../../../addons/plan/addon-selection.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { type ClusterConfig, pathOf } from "../../../config/index.ts";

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
        // Only the first label is specific to this add-on. The others, such as `fluxcd`, are also useful alone.
        const [first, ...others] = Object.keys(set);
        if (!first || config.labels[first] !== set[first]) return [];
        return (
          `${pathOf([...keys, "labels", first])} does not select the add-on ${name} without the label ${others.join(" and ")}; ` +
          `set ${pathOf([...keys, "addons", name])} to true to install it, or to false to keep only the label`
        );
      }),
    );
}
