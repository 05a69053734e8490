/**
 * Reads and updates the CRDs in the folder `crds` of a chart, because Helm creates them, but never updates them.
 * Source: helm.sh/docs/chart_best_practices/custom_resource_definitions.
 */
import { readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";
import { groupOf } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { applyDefinitions } from "../../operations/addons/definitions.ts";
import type { Addon } from "../addon.ts";
import { filesIn } from "../charts/archive.ts";

export interface Definition {
  kind?: string;
  metadata: { name: string };
  spec?: { group: string; versions?: { name: string }[] };
}

const folders = { all: /^[^/]+\/(charts\/[^/]+\/)*crds\/.*\.(ya?ml|json)$/, top: /^[^/]+\/crds\/.*\.(ya?ml|json)$/ };

/**
 * @param archive path of the chart
 * @param which `top` omits the CRDs of subcharts
 */
export function definitionsIn(archive: string, which: keyof typeof folders = "all"): Definition[] {
  return filesIn(readFileSync(archive), folders[which])
    .flatMap((text) => parseAllDocuments(text).map((document) => document.toJS() as Definition | null))
    .filter((object): object is Definition => object?.kind === "CustomResourceDefinition");
}

/**
 * Updates the definitions of an add-on to those of its new chart. Definitions that belong to another add-on, such as
 * those of the Gateway API, are not changed.
 * @param archive path of the chart
 * @throws Error with the output of kubectl
 */
export async function updateDefinitions(
  { name, definitions = {} }: Pick<Addon, "name" | "definitions">,
  archive: string,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const groups = new Set(Object.keys(definitions).map(groupOf));
  const items = definitionsIn(archive).filter(({ spec }) => groups.has(spec?.group ?? ""));
  if (items.length > 0) await applyDefinitions(name, items, kubeconfig);
}
