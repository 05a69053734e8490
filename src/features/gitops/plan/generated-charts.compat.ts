import type { Objects } from "../../../program/charts/delivered-addons.ts";

/**
 * Returns an object for each chart in which Argo CD gets the objects of a downstream add-on. Its template is not YAML.
 * @param files rendered text by path
 */
export function generatedChartsIn(files: Readonly<Record<string, string>>): Objects {
  return Object.entries(files).flatMap(([path, text]) => {
    const [, name] = /([^/]+)\/templates\/objects\.yaml$/.exec(path) ?? [];
    return name ? { kind: "ConfigMap", metadata: { name: `${name}-objects` }, data: { text } } : [];
  });
}
